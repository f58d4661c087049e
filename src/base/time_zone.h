// Converts times to the local time of an IANA time zone, with the system's time zone database. Thread-safe.
// Users of this header link the library parley_time_zone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace parley::base {

// Returns the minutes since midnight that a clock in `zone`, such as "Europe/Berlin", shows at the given
// time. Returns nullopt if the zone's name is empty or unknown.
[[nodiscard]] std::optional<std::uint32_t> minute_of_day(const std::string& zone, std::int64_t unix_s);

}  // namespace parley::base
