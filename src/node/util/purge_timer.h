// PurgeTimer decides when a purge round begins. A round removes the remaining bytes of deleted content from
// the data folder (docs/purging.md). The log, the state and the search index each have their own timer.
//
// The timer does not remember across a restart when the last round ran. A round may therefore be overdue when
// the process starts, so the first round begins soon after each start. Passive.
#pragma once

#include <algorithm>
#include <chrono>

#include "node/util/steady_time.h"

namespace parley::node {

inline constexpr std::chrono::milliseconds kPurgeInterval = std::chrono::hours(4);

class PurgeTimer {
 public:
  PurgeTimer(std::chrono::milliseconds interval, SteadyTime started_at)
      : interval_(interval), next_round_(started_at + interval / kFirstDelayDivisor) {}

  // Returns true once for each round. A process that has missed several rounds, for example because it was
  // frozen, gets two rounds in quick succession. One round would not be enough to purge the log: the first
  // round ends the log's current segment, and only the second round deletes that segment.
  [[nodiscard]] bool take_due_round(SteadyTime now) {
    if (now < next_round_) {
      return false;
    }
    next_round_ = std::max(next_round_ + interval_, now + std::min(interval_, kMinPause));
    return true;
  }

  [[nodiscard]] std::chrono::milliseconds interval() const { return interval_; }

 private:
  static constexpr int kFirstDelayDivisor = 24;  // Gives 10 minutes with kPurgeInterval.
  static constexpr std::chrono::milliseconds kMinPause{3'000};

  std::chrono::milliseconds interval_;
  SteadyTime next_round_;
};

}  // namespace parley::node
