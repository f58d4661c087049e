// AckTimes records when writes were acknowledged. It yields the counts for the demo's chart, and the longest
// gap between acknowledgements.
//
// Not thread-safe. Workload guards its instance with a mutex.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace parley::demo {

using Time = std::chrono::steady_clock::time_point;

// The time that one column of the demo's strip chart covers. The strip chart is a scrolling bar chart in
// which each column shows how many writes were acknowledged.
inline constexpr std::chrono::milliseconds kColumnDuration{100};

// Returns the number of the column that contains `time`. The number does not change as the chart scrolls.
[[nodiscard]] constexpr std::int64_t column_of(Time time) {
  return time.time_since_epoch() / kColumnDuration;
}

class AckTimes {
 public:
  void add(Time time);

  // Returns how many acknowledgements fall into each of the strip chart's last `count` columns, oldest first.
  // A column covers kColumnDuration, and is included only if it has ended by `now`.
  [[nodiscard]] std::vector<std::uint32_t> columns(Time now, std::size_t count) const;
  // Returns the longest gap between acknowledgements that overlaps the interval from `from` to `to`. A gap
  // may start before `from`, but is measured only up to `to`.
  [[nodiscard]] std::chrono::milliseconds longest_gap(Time from, Time to) const;
  [[nodiscard]] std::size_t count_since(Time from) const;

 private:
  std::deque<Time> times_;  // The last two minutes, in ascending order.
};

}  // namespace parley::demo
