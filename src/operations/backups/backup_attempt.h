// A backup attempt is one node's try at making a scheduled backup: it writes and verifies the backup, prunes
// old backups, and collects their garbage. It blocks, and does not read or write the stored BackupRecord.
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
  BackupRecord claimed;  // The record as this node wrote it when it took the backup lease.
};

// The error is a message for the operator.
using BackupAttemptResult = std::expected<GoodBackup, std::string>;

// Once the backup is verified, a failure to prune is only a warning. An attempt that fails for lack of disk
// space also prunes and collects garbage. Any other failure leaves the new objects for the next attempt.
[[nodiscard]] BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt,
                                                     const std::stop_token& stop);
// Like the function above, but writes to `access` instead of the store that the settings describe.
[[nodiscard]] BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt,
                                                     const backup_repository::RepositoryAccess& access,
                                                     const std::stop_token& stop);

}  // namespace parley::operations
