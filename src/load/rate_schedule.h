// RateSchedule says when operations are due if they start at a fixed rate, regardless of how long responses
// take.
//
// If an operation starts late because all clients were busy, its latency includes the time since it was due.
// Without that time, a server that hangs would look better than a slow one ("coordinated omission").
//
// Passive. Used only on the LoadGenerator's thread.
#pragma once

#include <chrono>
#include <cstdint>

namespace parley::load {

class RateSchedule {
 public:
  using Time = std::chrono::steady_clock::time_point;

  RateSchedule(Time first, double rate_per_s) : first_(first), rate_per_s_(rate_per_s) {}

  // Returns when the next operation is due.
  [[nodiscard]] Time next_due() const;
  // Records that the next operation starts at `now`, and returns the time from which to measure its latency.
  // That is the time at which it was due, or `now` if the delay is small enough to be timer inaccuracy.
  [[nodiscard]] Time take(Time now);

 private:
  Time first_;
  double rate_per_s_;
  std::uint64_t started_count_ = 0;
};

}  // namespace parley::load
