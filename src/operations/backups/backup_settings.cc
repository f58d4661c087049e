#include "operations/backups/backup_settings.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "backup_repository/store/s3_address.h"
#include "base/text/ascii_case.h"
#include "base/text/parse_decimal.h"
#include "base/text/trim_and_split.h"

namespace parley::operations {
namespace {

using backup_repository::SettingError;

struct DurationUnit {
  std::string_view plural;  // Any prefix of this word also names the unit, such as "h" or "hour".
  std::string_view other_name;
  std::chrono::seconds length;
};

constexpr std::array<DurationUnit, 5> kDurationUnits{{{"seconds", "secs", std::chrono::seconds(1)},
                                                      {"minutes", "mins", std::chrono::minutes(1)},
                                                      {"hours", "hourly", std::chrono::hours(1)},
                                                      {"days", "daily", std::chrono::days(1)},
                                                      {"weeks", "weekly", std::chrono::weeks(1)}}};

// Removes the longest run of the given characters from the front of `text`, and returns the run. Also trims
// the white space around the rest of `text`.
std::string_view take_run_of(std::string_view characters, std::string_view& text) {
  const std::string_view run = text.substr(0, text.find_first_not_of(characters));
  text = base::trimmed(text.substr(run.size()));
  return run;
}

// Parses text such as "6h", "1h30m", "2 days" or "daily".
std::optional<std::chrono::seconds> parse_backup_interval(std::string_view setting) {
  const std::string lower = base::to_lower_ascii(base::trimmed(setting));
  std::chrono::seconds total{0};
  for (std::string_view rest = lower; !rest.empty();) {
    const std::string_view digits = take_run_of("0123456789", rest);
    const std::string_view word = take_run_of("abcdefghijklmnopqrstuvwxyz", rest);
    const auto unit = std::ranges::find_if(kDurationUnits, [word](const DurationUnit& candidate) {
      return candidate.plural.starts_with(word) || candidate.other_name == word;
    });
    const auto count = base::parse_decimal<std::uint32_t>(word == lower ? "1" : digits);
    if (!count || word.empty() || unit == kDurationUnits.end() || total > std::chrono::years(1)) {
      return std::nullopt;
    }
    total += *count * unit->length;
  }
  return total.count() > 0 && total <= std::chrono::days(365) ? std::optional(total) : std::nullopt;
}

}  // namespace

std::expected<std::optional<BackupSettings>, SettingError> parse_backup_settings(
    const backup_repository::SettingLookup& lookup) {
  BackupSettings settings{.repository = backup_repository::read_repository_settings(lookup)};
  const std::string& location = settings.repository.location;
  if (const std::string text = lookup("backup-every"); !text.empty()) {
    const auto interval = parse_backup_interval(text);
    if (!interval) {
      return std::unexpected(SettingError{
          "backup-every", "expected a whole number with a unit, such as 30m, 6h or 1d, of at most 365d"});
    }
    settings.interval = *interval;
  }
  if (const std::string text = lookup("backup-keep"); !text.empty()) {
    const auto keep = backup_repository::parse_retention_policy(text);
    if (!keep) {
      return std::unexpected(SettingError{"backup-keep", keep.error()});
    }
    settings.keep = *keep;
  }
  if (location.empty()) {
    // Reject a schedule without a location. Otherwise the operator would believe that backups are being made.
    for (const char* key : {"backup-every", "backup-keep"}) {
      if (!lookup(key).empty()) {
        return std::unexpected(
            SettingError{key, "requires backup-to, which says where to store the backups"});
      }
    }
  }
  if (location.empty() || base::to_lower_ascii(location) == "off") {
    return std::nullopt;
  }
  if (!location.starts_with('/') && !location.contains("://") &&
      !backup_repository::is_s3_location(location)) {
    return std::unexpected(SettingError{
        "backup-to",
        "expected the full path of a folder, such as /var/backups/parley, or s3://BUCKET/PREFIX"});
  }
  if (const auto checked = backup_repository::check_settings(settings.repository); !checked) {
    return std::unexpected(checked.error());
  }
  return settings;
}

}  // namespace parley::operations
