// Sets how many seeds the simulator tests run. Sanitizer builds run fewer, because they are slow, and because
// they look for memory errors and races rather than for the bugs that the simulator's checkers find.
#pragma once

#include <cstdint>

namespace parley::sim {

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define PARLEY_SIM_SLOW_BUILD
#endif
#endif

#ifdef PARLEY_SIM_SLOW_BUILD
inline constexpr std::uint64_t kSeeds = 30;
inline constexpr bool kRequiresEveryFault = false;  // Too few seeds to trigger the rare faults.
#else
inline constexpr std::uint64_t kSeeds = 300;
inline constexpr bool kRequiresEveryFault = true;
#endif

}  // namespace parley::sim
