// PeerFormats: which peers know the messages that came with a format of the state. Another would end the
// connection over them. Owned by: the replica. Any thread.
#pragma once

#include <map>
#include <mutex>
#include <set>

#include "chat/command.h"
#include "node/peer_message.h"

namespace parley::node {

class PeerFormats {
 public:
  // Of an admitted peer.
  void heard(const Hello& hello) {
    const std::scoped_lock lock(mutex_);
    newest_commands_.erase(hello.self.id);
    if (hello.has_state()) {
      newest_commands_[hello.self.id] = hello.newest_command;
    }
  }
  [[nodiscard]] std::set<base::NodeId> who_know(chat::StateFormat format) const {
    const std::scoped_lock lock(mutex_);
    std::set<base::NodeId> peers;
    for (const auto& [id, newest] : newest_commands_) {
      if (newest >= chat::newest_command_of(format)) {
        peers.insert(id);
      }
    }
    return peers;
  }

 private:
  mutable std::mutex mutex_;
  std::map<base::NodeId, std::uint32_t> newest_commands_;
};

}  // namespace parley::node
