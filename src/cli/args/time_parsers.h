// Value parsers for dates and times of day. They follow the conventions of src/args/value_parsers.h.
#pragma once

#include <cstdint>
#include <ctime>
#include <optional>

#include "cli/args/command.h"

namespace parley::cli {

// Both times are counted from midnight. If the end is earlier than the start, the period spans midnight.
struct DailyPeriod {
  std::uint32_t start_minute = 0;
  std::uint32_t end_minute = 0;
};

// Accepts two different times of day, such as 22:00-07:00 or 22-7.
[[nodiscard]] ValueParser daily_period_into(std::optional<DailyPeriod>& into);
// Accepts a date with an optional time, such as 2026-11-20 or "2026-11-20 21:40:03", in the local time zone.
[[nodiscard]] ValueParser local_time_into(std::optional<std::time_t>& into);

}  // namespace parley::cli
