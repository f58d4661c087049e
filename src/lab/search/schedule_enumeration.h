// Lists every schedule of a given length that can be built from a small set of steps. Thread-safe.
//
// A step is a send or a read by either user, a crash or a restart of any server, any of the 15 ways to cut
// the three servers and two clients into two sides, or a heal, which reconnects the sides. Each step is
// followed by one of kEnumeratedWaits, and the last step by kSettlingWait. A schedule is left out if it
// contains no send, or if one of its steps has no effect.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "lab/simulation/links.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// The waits that the enumeration tries between two steps, with the easiest to explain first:
// - kSettlingWait: the next step begins when the cluster has settled.
// - Zero: the next step begins at the same moment as the previous step.
// - kMaxLinkDelay: the next step begins just after a request has reached its first server.
inline constexpr std::array kEnumeratedWaits{kSettlingWait, Duration(0), kMaxLinkDelay};

// Calls `visit` for each schedule with `length` steps, except those that have no send or have a step without
// effect. All schedules get the same seed.
void enumerate_schedules(std::size_t length, std::uint64_t seed, const std::function<void(Schedule)>& visit);

}  // namespace parley::lab
