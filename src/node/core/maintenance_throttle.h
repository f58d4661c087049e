// MaintenanceThrottle decides when the leader may propose a maintenance command such as Sweep or Tick. It
// allows such a command whenever no client write is waiting (rule 9). While client writes are waiting, it
// still allows one a second, because deleted and expired data would otherwise never be removed under constant
// load. The cost to clients is one command of about 500 rows per second.
//
// While the work is urgent, such as adding new accounts to the default rooms or erasing content, it allows up
// to 20 commands a second under load.
//
// Passive. Used only on the core thread.
#pragma once

#include <chrono>

#include "node/log/cluster_clock.h"

namespace parley::node {

class MaintenanceThrottle {
 public:
  static constexpr std::chrono::seconds kIntervalUnderLoad{1};
  static constexpr std::chrono::milliseconds kUrgentIntervalUnderLoad{50};

  [[nodiscard]] bool may_propose(bool is_idle, SteadyTime now) const {
    return is_idle || now >= next_allowed_at_;
  }
  [[nodiscard]] bool may_propose_urgent(SteadyTime now) const { return now >= next_urgent_at_; }
  void on_proposed(SteadyTime now) {
    next_allowed_at_ = now + kIntervalUnderLoad;
    next_urgent_at_ = now + kUrgentIntervalUnderLoad;
  }

 private:
  SteadyTime next_allowed_at_;
  SteadyTime next_urgent_at_;
};

}  // namespace parley::node
