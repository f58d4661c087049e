// Lists every schedule of a given length that can be built from a small set of steps. Thread-safe.
//
// A step is a send or a read by either user, a crash or a restart of any server, any of the 15 ways to cut
// the three servers and two clients into two sides, or a heal. Each step is followed by one of
// kEnumeratedWaits, and the last step by kSettlingWait. Schedules that contain no send, or a step without
// effect, are left out.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "lab/simulation/links.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// The next step comes when everything has settled, at the same moment, or just after a request has reached
// its first server. The waits are in the order of how easy they are to explain.
inline constexpr std::array kEnumeratedWaits{kSettlingWait, Duration(0), kMaxLinkDelay};

// All schedules get the same seed.
void enumerate_schedules(std::size_t length, std::uint64_t seed, const std::function<void(Schedule)>& visit);

}  // namespace parley::lab
