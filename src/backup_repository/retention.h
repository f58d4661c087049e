// The retention policy decides which backups to keep. The code that deletes the others is in pruner.h.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace parley::backup_repository {

// `recent` keeps that many of the newest backups. `daily` keeps the newest backup of each of the last `daily`
// days that have a backup, and the other fields do the same for their periods. Periods without a backup do
// not count, so a long outage does not make the old backups expire. Periods are in UTC, and weeks begin on
// Monday.
struct RetentionPolicy {
  unsigned recent = 3;
  unsigned hourly = 0;
  unsigned daily = 7;
  unsigned weekly = 4;
  unsigned monthly = 6;
  unsigned yearly = 0;
  bool operator==(const RetentionPolicy&) const = default;
};

// Parses text such as "daily=7, weekly=4" or "7 daily, 4 weekly". A bare number means `recent`. Periods that
// the text omits keep no backups.
[[nodiscard]] std::expected<RetentionPolicy, std::string> parse_retention_policy(std::string_view text);

// Takes the creation times of backups, newest first, and returns for each whether to keep it. A backup is
// kept if any rule keeps it. The newest backup is always kept.
[[nodiscard]] std::vector<bool> select_kept(const RetentionPolicy& policy,
                                            std::span<const std::int64_t> created_unix_s);

}  // namespace parley::backup_repository
