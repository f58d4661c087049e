// PresenceBoard tracks which accounts are online, that is, have an open watch at some node. Each node
// periodically sends its list of accounts to its peers, and a list expires unless it is sent again. Presence
// is never written to the log. Thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <vector>

#include "node/peer/peer_message.h"
#include "node/util/steady_time.h"

namespace parley::node {

class PresenceBoard {
 public:
  // Replaces the list for `node`. The accounts must be sorted by id.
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
  static constexpr std::chrono::seconds kGoodFor{5};  // Long enough to tolerate one lost report.
  struct Told {
    std::vector<chat::AccountId> accounts;
    SteadyTime until;
  };

  mutable std::mutex mutex_;  // Guards the member below.
  std::map<base::NodeId, Told> told_;
};

}  // namespace parley::node
