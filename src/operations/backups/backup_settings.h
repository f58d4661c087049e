// The settings of scheduled backups.
#pragma once

#include <chrono>
#include <expected>
#include <optional>

#include "backup_repository/retention.h"
#include "backup_repository/settings.h"

namespace parley::operations {

struct BackupSettings {
  backup_repository::RepositorySettings repository;
  std::chrono::seconds interval = std::chrono::hours(24);
  backup_repository::RetentionPolicy keep;
};

// Parses and checks backup-to, backup-every, backup-keep, backup-key-file and the s3-* settings, including
// the files that they name. Returns nullopt if backup-to is not set, or is "off". However, setting
// backup-every or backup-keep without backup-to is an error.
[[nodiscard]] std::expected<std::optional<BackupSettings>, backup_repository::SettingError>
parse_backup_settings(const backup_repository::SettingLookup& lookup);

}  // namespace parley::operations
