// Runs many schedules on several threads. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>

#include "lab/experiment/run.h"

namespace parley::lab {

// The schedules `at(0)` to `at(count - 1)`. Several threads may call `at` at the same time.
struct ScheduleSeries {
  std::uint64_t count = 0;
  std::function<Schedule(std::uint64_t index)> at;
};

// Invokes `on_verdict` for each schedule, on the calling thread and in the order of the series. If `threads`
// is 0, there is one thread for each processor.
void judge_in_parallel(const Protocol& protocol, const ScheduleSeries& series, unsigned threads,
                       const std::function<void(std::uint64_t index, const RunVerdict&)>& on_verdict);

}  // namespace parley::lab
