// BootTime is a point in time on CLOCK_BOOTTIME, which keeps running while the machine is suspended. The
// monotonic clock stops during a suspend, so measuring with it would make old data look fresh afterwards.
#pragma once

#include <chrono>
#include <ctime>

namespace parley::node {

// A tag type, because std::chrono has no clock for CLOCK_BOOTTIME.
struct BootClock {};
using BootTime = std::chrono::time_point<BootClock, std::chrono::nanoseconds>;

[[nodiscard]] inline BootTime boot_now() {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return BootTime(std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
}

}  // namespace parley::node
