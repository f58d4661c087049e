// GapTracker measures outages as clients see them. A gap is a period in which no operation was acknowledged
// although one was due or in flight. If that operation fails, the gap continues until the next
// acknowledgement. Passive and not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace parley::load {

struct Gap {
  std::chrono::steady_clock::time_point from;
  std::chrono::steady_clock::time_point to;
  [[nodiscard]] std::chrono::nanoseconds length() const { return to - from; }
  bool operator==(const Gap&) const = default;
};

class GapTracker {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Gaps that last at least `threshold` are kept for take_long_gaps().
  explicit GapTracker(Time start, std::chrono::nanoseconds threshold = std::chrono::nanoseconds::max())
      : gap_start_(start), threshold_(threshold) {}

  // Records that an operation has been due since `since`. Unless a gap is already going on, the idle time
  // before `since` does not count as a gap.
  void on_due(Time since) {
    if (!std::exchange(is_waiting_, true)) {
      gap_start_ = std::max(gap_start_, since);
    }
  }
  void on_acknowledged(Time now, bool more_in_flight) {
    const Gap gap{.from = gap_start_, .to = now};
    longest_ = std::max(longest_, gap.length());
    if (gap.length() >= threshold_) {
      long_gaps_.push_back(gap);
    }
    gap_start_ = now;
    is_waiting_ = more_in_flight;
  }
  // Returns the length of the longest gap, including a gap that is still going on.
  [[nodiscard]] std::chrono::nanoseconds longest(Time now) const {
    return std::max(longest_, current_gap(now).length());
  }
  [[nodiscard]] Gap current_gap(Time now) const {
    return {.from = is_waiting_ ? gap_start_ : now, .to = now};
  }
  // Returns the gaps that ended since the previous call and reached the threshold.
  [[nodiscard]] std::vector<Gap> take_long_gaps() { return std::exchange(long_gaps_, {}); }

 private:
  Time gap_start_;
  bool is_waiting_ = false;
  std::chrono::nanoseconds threshold_;
  std::chrono::nanoseconds longest_{0};
  std::vector<Gap> long_gaps_;
};

}  // namespace parley::load
