// MaintenanceThrottle decides when the leader may propose a maintenance command such as Sweep or Tick. It
// allows one whenever no client write is waiting (rule 9), and otherwise once a second. Without that
// exception, deleted and expired data would never be removed under constant load. The cost to clients is one
// step of at most 500 rows per second.
//
// Urgent work, which users are waiting for, gets up to 20 steps a second. An example is joining the default
// rooms.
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
