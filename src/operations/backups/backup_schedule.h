// The rules of the backup schedule, as pure functions of the record: when a backup is due, which node makes
// it, and how its result changes the record.
#pragma once

#include <cstdint>
#include <string>

#include "node/api/chat_node.h"
#include "operations/backups/backup_record.h"

namespace parley::operations {

// Shortens a message or a path for the record, and makes it valid UTF-8, which the API requires.
[[nodiscard]] std::string recordable_text(const std::string& text);

// If another cluster wrote the record, makes that cluster a predecessor and drops its claim and its schedule.
// Every backup contains a record with a claim, namely that of the backup itself.
void adopt_record(BackupRecord& record, const base::ClusterId& cluster_id);

// Returns when the next attempt is due, which is never later than one interval from now.
[[nodiscard]] std::int64_t next_attempt_unix_s(const BackupRecord& record, std::int64_t interval_s,
                                               std::int64_t now_unix_s);

// Returns how long this node leaves a due backup to the other nodes before it claims the backup itself.
//
// The node at which the operator requested the backup goes first, and otherwise the node that made the last
// one. With a folder on each machine's own disk, that keeps the backups together and incremental. Nodes that
// have failed since the last good backup go last.
[[nodiscard]] std::int64_t claim_delay_s(const BackupRecord& record, const node::NodeStatus& status,
                                         std::int64_t interval_s);

struct GoodBackup {
  RecordedPlace place;
  std::uint64_t written_bytes = 0;
  std::string warning;
  backup_repository::SpotCheckProgress spot_check;
};

// Both functions end the attempt of the node that holds the lease.
void record_success(BackupRecord& record, const GoodBackup& backup, std::int64_t interval_s);
void record_failure(BackupRecord& record, const std::string& error, std::int64_t now_unix_s);

}  // namespace parley::operations
