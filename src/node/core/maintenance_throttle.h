// MaintenanceThrottle decides when the leader may propose a maintenance command such as Sweep or Tick. It
// allows one whenever no client write is waiting (rule 9), and otherwise once a second. Without that
// exception, deleted and expired data would never be removed under constant load. The cost to clients is one
// step of at most 500 rows per second.
//
// Passive. Used only on the core thread.
#pragma once

#include <chrono>

#include "node/log/cluster_clock.h"

namespace parley::node {

class HousePace {
 public:
  static constexpr std::chrono::seconds kLongestWait{1};

  [[nodiscard]] bool is_time(bool is_idle, SteadyTime now) const { return is_idle || now >= next_; }
  void proposed(SteadyTime now) { next_ = now + kLongestWait; }

 private:
  SteadyTime next_;
};

}  // namespace parley::node
