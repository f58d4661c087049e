#include "base/time_zone.h"

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <string_view>

namespace parley::base {

std::optional<std::uint32_t> minute_of_day(const std::string& zone, std::int64_t unix_s) {
  // Users choose the name. Reject one that looks like a path, because Abseil would open that file.
  const bool is_path =
      zone.starts_with('/') || zone.find_first_of(std::string_view(".:\0", 3)) != std::string::npos;
  absl::TimeZone loaded;
  if (zone.empty() || is_path || !absl::LoadTimeZone(zone, &loaded)) {
    return std::nullopt;
  }
  const absl::CivilMinute local = absl::ToCivilMinute(absl::FromUnixSeconds(unix_s), loaded);
  return static_cast<std::uint32_t>(local.hour() * 60 + local.minute());
}

}  // namespace parley::base
