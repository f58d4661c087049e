#include "base/time_zone.h"

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

namespace parley::base {
namespace {

// Returns the folder from which Abseil loads time zones.
std::filesystem::path time_zone_folder() {
  const char* const folder = std::getenv("TZDIR");
  return folder != nullptr && *folder != '\0' ? folder : "/usr/share/zoneinfo";
}

// Returns whether `zone` is the plain name of a file in the time zone database. Users choose the name, so it
// must pass this check before Abseil gets it, for two reasons. Abseil would open any path as a file. It also
// caches every name until the process ends, with about 50 KB for a valid zone, so variants such as
// "Europe//Berlin" could use up the memory.
bool is_in_time_zone_database(const std::string& zone) {
  const bool is_plain_name = !zone.starts_with('/') && !zone.contains("//") &&
                             zone.find_first_of(std::string_view(".:\0", 3)) == std::string::npos;
  std::error_code ignored;
  // Abseil knows UTC even if the database is not installed.
  return zone == "UTC" ||
         (is_plain_name && std::filesystem::is_regular_file(time_zone_folder() / zone, ignored));
}

}  // namespace

std::optional<std::uint32_t> minute_of_day(const std::string& zone, std::int64_t unix_s) {
  absl::TimeZone loaded;
  if (!is_in_time_zone_database(zone) || !absl::LoadTimeZone(zone, &loaded)) {
    return std::nullopt;
  }
  const absl::CivilMinute local = absl::ToCivilMinute(absl::FromUnixSeconds(unix_s), loaded);
  return static_cast<std::uint32_t>(local.hour() * 60 + local.minute());
}

}  // namespace parley::base
