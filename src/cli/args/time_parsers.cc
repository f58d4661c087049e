#include "cli/args/time_parsers.h"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <string>
#include <string_view>

#include "base/text/trim_and_split.h"

namespace parley::cli {
namespace {

// Parses all of `text` with the first strptime() format that matches.
std::optional<std::tm> parse_time_parts(std::string_view text, std::initializer_list<const char*> formats) {
  const std::string whole(base::trimmed(text));
  for (const char* const format : formats) {
    std::tm parts{};
    if (const char* const end = ::strptime(whole.c_str(), format, &parts); end != nullptr && *end == '\0') {
      return parts;
    }
  }
  return std::nullopt;
}

std::optional<std::uint32_t> parse_minute_of_day(std::string_view text) {
  if (base::trimmed(text) == "24:00" || base::trimmed(text) == "24") {
    return 0;
  }
  const auto parts = parse_time_parts(text, {"%H:%M", "%H"});
  return parts ? std::optional(static_cast<std::uint32_t>(parts->tm_hour * 60 + parts->tm_min))
               : std::nullopt;
}

// Returns true if the date exists and is in 1970 or later. strptime() alone accepts February 30, and reads
// 26-11-20 as a day in the year 26.
bool is_plausible_date(const std::tm& parts) {
  const std::chrono::year year(parts.tm_year + 1900);
  return year >= std::chrono::year(1970) && (year / (parts.tm_mon + 1) / parts.tm_mday).ok();
}

}  // namespace

ValueParser daily_period_into(std::optional<DailyPeriod>& into) {
  return [&into](std::string_view value) -> ParseStatus {
    const std::size_t dash = std::min(value.find('-'), value.size());
    const auto start = parse_minute_of_day(value.substr(0, dash));
    const auto end = parse_minute_of_day(value.substr(std::min(dash + 1, value.size())));
    if (!start || !end) {
      return std::unexpected("expected two times of day, such as 22:00-07:00");
    }
    if (*start == *end) {
      return std::unexpected("the period must not end at the time at which it starts");
    }
    into = DailyPeriod{.start_minute = *start, .end_minute = *end};
    return {};
  };
}

ValueParser local_time_into(std::optional<std::time_t>& into) {
  return [&into](const std::string& value) -> ParseStatus {
    auto parts = parse_time_parts(
        value, {"%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:%S"});
    if (!parts || !is_plausible_date(*parts)) {
      return std::unexpected("expected a date from 1970 on, such as 2026-11-20 or '2026-11-20 21:40'");
    }
    parts->tm_isdst = -1;  // Lets mktime() determine whether daylight saving time applies.
    into = std::mktime(&*parts);
    return {};
  };
}

}  // namespace parley::cli
