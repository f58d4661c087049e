// PeerFormats records which state formats each peer supports, according to its Hello. Senders need this
// because some peer messages were introduced together with a state format, and an older peer would close the
// connection if it received such a message. Commands in the log have a similar problem, which
// FormatNegotiation handles. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "chat/commands/command.h"
#include "node/peer/peer_message.h"

namespace parley::node {

class PeerFormats {
 public:
  // Records the newest command that the peer's release supports. Call this only for peers that passed
  // admission.
  void on_hello(const Hello& hello) {
    const std::scoped_lock lock(mutex_);
    const PeerIdentity sender{.member = hello.self, .process_run_id = hello.process_run_id};
    if (hello.has_cluster_id()) {
      peers_.insert_or_assign(hello.self.id, Peer{sender, hello.newest_command});
      return;
    }
    // This Hello has no cluster id. If it comes from a new process, forget what the earlier process reported.
    // If the same process has already sent a cluster id, keep its entry: a process never loses that id, so
    // this Hello is older, and was delayed on another connection.
    if (const auto known = peers_.find(hello.self.id);
        known != peers_.end() && known->second.identity != sender) {
      peers_.erase(known);
    }
  }
  [[nodiscard]] std::set<base::NodeId> peers_supporting(chat::StateFormat format) const {
    const std::scoped_lock lock(mutex_);
    std::set<base::NodeId> peers;
    for (const auto& [id, peer] : peers_) {
      if (peer.newest_command >= chat::newest_command_of(format)) {
        peers.insert(id);
      }
    }
    return peers;
  }
  // Returns whether the peer supports `format`, or nullopt if the peer has not sent a Hello with a cluster id
  // yet.
  [[nodiscard]] std::optional<bool> supports(base::NodeId peer, chat::StateFormat format) const {
    const std::scoped_lock lock(mutex_);
    const auto found = peers_.find(peer);
    return found == peers_.end()
               ? std::nullopt
               : std::optional(found->second.newest_command >= chat::newest_command_of(format));
  }

 private:
  struct Peer {
    PeerIdentity identity;
    std::uint32_t newest_command = 0;
  };

  mutable std::mutex mutex_;
  std::map<base::NodeId, Peer> peers_;
};

}  // namespace parley::node
