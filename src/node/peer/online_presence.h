// OnlinePresence tracks which accounts are online, that is, have an open watch at some node. Each node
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

class OnlinePresence {
 public:
  // Replaces the list for `node`. The accounts must be sorted by id.
  void update(base::NodeId node, Presence presence, SteadyTime now) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(reports_, [now](const auto& entry) { return entry.second.expires_at < now; });
    reports_[node] = {std::move(presence.accounts), now + kReportLifetime};
  }
  [[nodiscard]] bool is_online(chat::AccountId account, SteadyTime now) const {
    const std::scoped_lock lock(mutex_);
    return std::ranges::any_of(reports_, [&](const auto& entry) {
      return now <= entry.second.expires_at && std::ranges::binary_search(entry.second.accounts, account);
    });
  }

 private:
  static constexpr std::chrono::seconds kReportLifetime{5};  // Long enough to tolerate one lost report.
  struct NodeReport {
    std::vector<chat::AccountId> accounts;
    SteadyTime expires_at;
  };

  mutable std::mutex mutex_;  // Guards the member below.
  std::map<base::NodeId, NodeReport> reports_;
};

}  // namespace parley::node
