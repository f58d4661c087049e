// RecentMaximum keeps the longest of the durations that were recorded during the current and the previous
// minute. Reading the maximum does not reset it. A peak therefore stays visible for at least a minute, no
// matter when or how often the node's metrics are scraped. Not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace parley::gateway {

class RecentMaximum {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void record(std::chrono::nanoseconds value, Time now) {
    advance(now);
    current_ = std::max(current_, value);
  }

  [[nodiscard]] std::chrono::nanoseconds get(Time now) {
    advance(now);
    return std::max(current_, previous_);
  }

 private:
  void advance(Time now) {
    const std::int64_t minute = std::chrono::floor<std::chrono::minutes>(now.time_since_epoch()).count();
    if (minute > minute_) {
      previous_ = minute == minute_ + 1 ? current_ : std::chrono::nanoseconds(0);
      current_ = {};
      minute_ = minute;
    }
  }

  std::int64_t minute_ = 0;
  std::chrono::nanoseconds current_{0};
  std::chrono::nanoseconds previous_{0};
};

}  // namespace parley::gateway
