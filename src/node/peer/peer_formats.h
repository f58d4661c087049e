// PeerFormats records which state formats each peer supports, according to its Hello. Senders need this
// because some peer messages were introduced together with a state format, and an older peer would close the
// connection if it received one. FormatNegotiation makes the corresponding decision for commands in the log.
// Thread-safe.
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
    newest_commands_.erase(hello.self.id);
    if (hello.has_cluster_id()) {
      newest_commands_[hello.self.id] = hello.newest_command;
    }
  }
  [[nodiscard]] std::set<base::NodeId> peers_supporting(chat::StateFormat format) const {
    const std::scoped_lock lock(mutex_);
    std::set<base::NodeId> peers;
    for (const auto& [id, newest] : newest_commands_) {
      if (newest >= chat::newest_command_of(format)) {
        peers.insert(id);
      }
    }
    return peers;
  }
  // Returns whether the peer supports `format`, or nullopt if the peer has not sent a Hello with a cluster id
  // yet.
  [[nodiscard]] std::optional<bool> supports(base::NodeId peer, chat::StateFormat format) const {
    const std::scoped_lock lock(mutex_);
    const auto found = newest_commands_.find(peer);
    return found == newest_commands_.end() ? std::nullopt
                                           : std::optional(found->second >= chat::newest_command_of(format));
  }

 private:
  mutable std::mutex mutex_;
  std::map<base::NodeId, std::uint32_t> newest_commands_;
};

}  // namespace parley::node
