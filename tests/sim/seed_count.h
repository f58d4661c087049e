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
// Whether the tests require that every kind of fault occurred. Not in this build, because its few seeds may
// miss the rare faults.
inline constexpr bool kRequiresEveryFault = false;
#else
inline constexpr std::uint64_t kSeeds = 300;
inline constexpr bool kRequiresEveryFault = true;
#endif

}  // namespace parley::sim
