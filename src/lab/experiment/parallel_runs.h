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

// Runs every schedule of `series` under `protocol`, on `threads` threads, or on one thread per processor if
// `threads` is 0. Passes each run's verdict to `on_verdict`, on the calling thread and in the order of the
// series.
void judge_in_parallel(const Protocol& protocol, const ScheduleSeries& series, unsigned threads,
                       const std::function<void(std::uint64_t index, const RunVerdict&)>& on_verdict);

}  // namespace parley::lab
