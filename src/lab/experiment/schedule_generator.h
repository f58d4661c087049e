// Generates random schedules, each with one kind of fault. The result depends only on the arguments.
// Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "lab/simulation/schedule.h"

namespace parley::lab {

enum class FaultKind : std::uint8_t {
  none,           // One request at a time, and no fault.
  concurrency,    // No fault, but the two clients' requests may overlap.
  clean_crashes,  // One server at a time crashes and restarts, between requests.
  rough_crashes,  // Servers crash during requests and recoveries, and any number of them may be down.
  partitions,     // The network is cut and healed between requests.
  everything      // All of these, at any moment.
};

inline constexpr std::array kAllFaultKinds{FaultKind::none,          FaultKind::concurrency,
                                           FaultKind::clean_crashes, FaultKind::rough_crashes,
                                           FaultKind::partitions,    FaultKind::everything};

// Returns a name such as "clean-crashes".
[[nodiscard]] std::string_view fault_kind_name(FaultKind kind);

// Returns the kind of fault in schedule number `index`. Consecutive schedules cycle through the kinds.
[[nodiscard]] FaultKind fault_kind_of(std::uint64_t index);

// Returns schedule number `index` of the series that `seed` determines.
[[nodiscard]] Schedule generate_schedule(std::uint64_t seed, std::uint64_t index);

}  // namespace parley::lab
