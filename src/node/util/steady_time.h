// SteadyTime is a point in time on the monotonic clock. Setting the system time does not affect that clock.
#pragma once

#include <chrono>

namespace parley::node {

using SteadyTime = std::chrono::steady_clock::time_point;

}  // namespace parley::node
