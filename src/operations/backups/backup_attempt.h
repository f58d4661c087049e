// A backup attempt is one node's try at making a scheduled backup: the node writes and verifies the backup,
// prunes old backups, and collects their garbage. This work blocks the calling thread. The code here does not
// read or write the stored BackupRecord, so the caller must renew the backup lease and record the result.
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

// Writes and verifies one scheduled backup, and prunes the repository. Then collects garbage if the
// repository is likely to have any. Failures are handled as follows:
// - If only the pruning fails, the attempt succeeds with a warning.
// - If the write fails because a disk is full, and the repository may be on that disk, the attempt still
//   prunes the repository and collects its garbage.
// - If the write fails for any other reason, the attempt prunes nothing. The objects that it has written stay
//   in the repository, and the next attempt can use them.
[[nodiscard]] BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt,
                                                     const std::stop_token& stop);
// Like the function above, but writes to `access` instead of the store that the settings describe.
[[nodiscard]] BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt,
                                                     const backup_repository::RepositoryAccess& access,
                                                     const std::stop_token& stop);

}  // namespace parley::operations
