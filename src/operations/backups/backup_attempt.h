// One attempt at a scheduled backup: it writes and verifies the backup, prunes old backups, and collects
// their garbage. It blocks, and does not touch the cluster record.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <stop_token>
#include <string>

#include "operations/backups/backup_schedule.h"
#include "operations/backups/backup_task.h"

namespace parley::operations {

struct BackupAttempt {
  const BackupSettings& settings;
  outbound::Sender& sender;
  const BackupSourceFactory& open_source;
  std::function<std::int64_t()> now_unix_s;
  BackupRecord claimed;  // The record as this node wrote it when it claimed the backup.
};

// The error is a message for the operator.
using BackupAttemptResult = std::expected<GoodBackup, std::string>;

// Once the backup is verified, a failure to prune is only a warning.
[[nodiscard]] BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt,
                                                     const std::stop_token& stop);

}  // namespace parley::operations
