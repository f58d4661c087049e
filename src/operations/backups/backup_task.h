// BackupTask makes the scheduled backups. The nodes that have backup settings compete for each due backup
// through a cluster record (see backup_record.h), and the winner writes the backup and prunes old ones.
//
// status() and request_backup() are thread-safe, and block like the methods of ClusterAccess.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "backup/backup_source.h"
#include "base/error.h"
#include "operations/backups/backup_settings.h"
#include "operations/backups/backup_status.h"
#include "operations/cluster/cluster_access.h"
#include "operations/cluster/task.h"

namespace parley::operations {

// Copies this node's state for a backup, as node::Replica::open_backup_source() does.
using BackupSourceFactory = std::function<backup::SourceResult(const std::stop_token&)>;

class BackupTask final : public Task {
 public:
  // A node without `settings` makes no backups, but still reports those of the other nodes. While a backup
  // runs, the task renews its backup lease after every `renewal_interval` of real time.
  BackupTask(std::optional<BackupSettings> settings, ClusterAccess& cluster, outbound::Sender& sender,
             BackupSourceFactory open_source,
             std::chrono::milliseconds renewal_interval = std::chrono::seconds(10));
  ~BackupTask() override;
  BackupTask(const BackupTask&) = delete;
  BackupTask& operator=(const BackupTask&) = delete;

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

  // Returns the status of the cluster's backups. With the default `mode`, it also works without a majority.
  [[nodiscard]] base::Result<BackupStatus> status(node::ReadMode mode = node::ReadMode::stale);
  // Makes a backup due at once, preferably on this node. That backup has ended once
  // BackupStatus::finished_attempts reaches the returned number. Fails with NO_BACKUP_LOCATION on a node
  // that lacks the setting backup-to, and with RESTORE_UNCONFIRMED in a rehearsal.
  [[nodiscard]] base::Result<std::uint64_t> request_backup();

 private:
  class Scheduler;
  const std::unique_ptr<Scheduler> scheduler_;
};

}  // namespace parley::operations
