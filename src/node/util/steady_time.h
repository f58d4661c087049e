// SteadyTime is a point in time on the monotonic clock, which changes to the system time do not affect.
#pragma once

#include <chrono>

namespace parley::node {

using SteadyTime = std::chrono::steady_clock::time_point;

}  // namespace parley::node
