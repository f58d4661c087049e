// PresenceBoard: who has a watch at which node. Nodes tell each other again and again, and what is not
// repeated fades: nothing of it is in the log. Owned by: the replica. Any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <vector>

#include "node/peer_message.h"
#include "node/steady_time.h"

namespace parley::node {

class PresenceBoard {
 public:
  void note(base::NodeId node, Presence presence, SteadyTime now) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(told_, [now](const auto& one) { return one.second.until < now; });
    told_[node] = {std::move(presence.accounts), now + kGoodFor};
  }
  [[nodiscard]] bool has(chat::AccountId account, SteadyTime now) const {
    const std::scoped_lock lock(mutex_);
    return std::ranges::any_of(told_, [&](const auto& one) {
      return now <= one.second.until && std::ranges::binary_search(one.second.accounts, account);
    });
  }

 private:
  static constexpr std::chrono::seconds kGoodFor{5};  // one may be lost
  struct Told {
    std::vector<chat::AccountId> accounts;
    SteadyTime until;
  };

  mutable std::mutex mutex_;  // guards what follows
  std::map<base::NodeId, Told> told_;
};

}  // namespace parley::node
