// GapTracker measures outages as clients see them. A gap is a period in which no operation was acknowledged
// although one was due or in flight. Passive and not thread-safe.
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

class Gaps {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Gaps that last at least `threshold` are kept for take_long_gaps().
  explicit Gaps(Time began, std::chrono::nanoseconds notable = std::chrono::nanoseconds::max())
      : last_(began), notable_(notable) {}

  // Records that an operation has been due since `since`. If no other operation was pending, the idle time
  // before `since` does not count as a gap.
  void waits(Time since) {
    if (!std::exchange(is_waiting_, true)) {
      last_ = std::max(last_, since);
    }
  }
  void acknowledged(Time now, bool is_more_under_way) {
    const Gap gap{.from = last_, .to = now};
    longest_ = std::max(longest_, gap.length());
    if (gap.length() >= notable_) {
      found_.push_back(gap);
    }
    last_ = now;
    is_waiting_ = is_more_under_way;
  }
  // Returns the length of the longest gap, including a gap that is still going on.
  [[nodiscard]] std::chrono::nanoseconds longest(Time now) const {
    return std::max(longest_, open(now).length());
  }
  [[nodiscard]] Gap open(Time now) const { return {.from = is_waiting_ ? last_ : now, .to = now}; }
  // Returns the gaps that ended since the previous call and reached the threshold.
  [[nodiscard]] std::vector<Gap> take_notable() { return std::exchange(found_, {}); }

 private:
  Time last_;
  bool is_waiting_ = false;
  std::chrono::nanoseconds notable_;
  std::chrono::nanoseconds longest_{0};
  std::vector<Gap> found_;
};

}  // namespace parley::load
