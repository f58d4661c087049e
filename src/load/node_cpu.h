// Reads the nodes' CPU usage from the /metrics endpoint on their client ports. Thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "base/net/address.h"

namespace parley::load {

using CpuTimes = std::vector<std::chrono::microseconds>;  // Each node's CPU time since its process started.

// Reads each node's CPU time, and blocks until all nodes have responded. Returns nullopt if any node does not
// report its CPU time within `timeout`.
[[nodiscard]] std::optional<CpuTimes> read_cpu_times(const std::vector<base::Address>& nodes,
                                                     std::chrono::milliseconds timeout);
// Returns the total CPU time that the nodes used between two readings. Returns nullopt if a reading is
// missing, or if a node's counter went back because the node restarted.
[[nodiscard]] std::optional<std::chrono::microseconds> cpu_time_between(const std::optional<CpuTimes>& before,
                                                                        const std::optional<CpuTimes>& after);

}  // namespace parley::load
