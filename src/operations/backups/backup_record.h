// BackupRecord is the value of the cluster record through which the nodes coordinate their scheduled backups.
//
// A node claims a due backup by writing its id into the record. That node then holds the backup lease, and
// renews the lease while it works. The lease keeps other nodes from starting a backup. If the lease is not
// renewed for kBackupLease_s, another node records the backup attempt as failed, and the backup is tried
// again.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "backup_repository/backup_writer.h"
#include "base/ids.h"
#include "operations/backups/backup_status.h"

namespace parley::operations {

inline constexpr std::string_view kBackupRecordName = "backups";
inline constexpr std::int64_t kBackupLease_s = 45;

struct BackupLease {
  base::NodeId holder;      // None if no backup is running.
  std::uint64_t token = 0;  // A random number that identifies the attempt that holds the lease.
  std::int64_t renewed_unix_s = 0;
  bool operator==(const BackupLease&) const = default;
};

struct RecordedPlace {
  // The id of the backup repository at `place`. Two nodes' locations are the same storage if their repository
  // ids are equal.
  std::string repository_id;
  BackupPlace place;
};

struct BackupRecord {
  // The cluster that wrote the record. A restored cluster finds its predecessor's id here.
  base::ClusterId cluster_id;
  base::ClusterId origin;  // The cluster that made the chat's first scheduled backup.
  std::vector<base::ClusterId> predecessors;
  std::int64_t since_unix_s = 0;  // When this cluster first claimed a backup.

  BackupLease lease;
  // The time at which the last good scheduled backup was due. The next one is due one interval after this
  // time, rather than after that backup's end, so the schedule does not drift.
  std::int64_t served_unix_s = 0;
  std::uint64_t finished_attempts = 0;
  // The number of the backup attempt that an operator has requested with `parley cluster backups now`. A
  // backup is due at once while this is greater than `finished_attempts`. `requested_at` is the node that
  // received the request.
  std::uint64_t requested_attempt = 0;
  base::NodeId requested_at;

  // These fields describe the failures since the last good backup.
  std::uint32_t failures = 0;
  std::int64_t failed_unix_s = 0;
  std::vector<base::NodeId> failed_nodes;  // The nodes that failed, without duplicates, most recent last.
  std::string last_error;

  std::vector<RecordedPlace> places;  // The repositories in use. The first one holds the last good backup.
  std::uint64_t last_good_written_bytes = 0;
  std::string warning;
  backup_repository::SpotCheckProgress spot_check;
};

[[nodiscard]] std::string encode_backup_record(const BackupRecord& record);
// Returns an empty record for an empty or malformed value, which makes a backup due at once. Ignores bytes at
// the end, where a later release may add fields.
[[nodiscard]] BackupRecord decode_backup_record(std::string_view value);

}  // namespace parley::operations
