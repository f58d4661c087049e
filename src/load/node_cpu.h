// What the nodes cost: the processor time that they tell at /metrics, which their client ports serve too.
// Owned by: nobody. Any thread, which it blocks.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "base/address.h"

namespace parley::load {

using CpuTimes = std::vector<std::chrono::microseconds>;  // by node, since each was started

// Nothing: one of them has not told.
[[nodiscard]] std::optional<CpuTimes> read_cpu_times(const std::vector<base::Address>& nodes,
                                                     std::chrono::milliseconds patience);
// Of all nodes together. Nothing: one has not told, or has begun anew in between, and what it took is lost.
[[nodiscard]] std::optional<std::chrono::microseconds> cpu_time_between(const std::optional<CpuTimes>& before,
                                                                        const std::optional<CpuTimes>& after);

}  // namespace parley::load
