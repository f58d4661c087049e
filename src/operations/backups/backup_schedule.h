// The rules of the backup schedule: when a backup is due, which node makes it, and how its result changes the
// BackupRecord. These functions do no I/O and read no clock.
#pragma once

#include <cstdint>
#include <string>

#include "node/api/chat_node.h"
#include "operations/backups/backup_record.h"

namespace parley::operations {

// Shortens a message or a path for the record, and makes it valid UTF-8, which the API requires.
[[nodiscard]] std::string recordable_text(const std::string& text);

// Makes `record` belong to the cluster `cluster_id`. A cluster that was restored from a backup finds the
// original cluster's record in its state, including the backup lease under which the backup was made. In that
// case, this function adds the original cluster to `predecessors`, keeps `origin`, and resets all other
// fields.
void adopt_record(BackupRecord& record, const base::ClusterId& cluster_id);

// Returns the time at which the next backup attempt is due. That time is at most one interval plus one minute
// from now.
[[nodiscard]] std::int64_t next_attempt_unix_s(const BackupRecord& record, std::int64_t interval_s,
                                               std::int64_t now_unix_s);

// Returns how long this node waits before it claims a due backup. The node with the shortest delay claims the
// backup first, so the delays put the nodes in this order:
// - First comes the node at which the operator requested the backup, or else the node that made the last good
//   backup. If each node backs up to its own disk, successive backups thus go to the same repository, and can
//   be incremental.
// - A node that lacks blobs, or whose own backup attempt has failed since the last good backup, moves back in
//   this order, unless the operator requested the backup at that node.
[[nodiscard]] std::int64_t claim_delay_s(const BackupRecord& record, const node::NodeStatus& status,
                                         std::int64_t interval_s);

struct GoodBackup {
  RecordedPlace place;
  std::uint64_t written_bytes = 0;
  std::string warning;
  backup_repository::SpotCheckProgress spot_check;
};

// Both functions record the result of the running backup attempt, and release the backup lease.
void record_success(BackupRecord& record, const GoodBackup& backup, std::int64_t interval_s);
void record_failure(BackupRecord& record, const std::string& error, std::int64_t now_unix_s);

}  // namespace parley::operations
