// Pruning deletes the backups that the retention policy does not keep. Garbage collection then deletes the
// data objects that no remaining backup of any cluster refers to. Both may be interrupted at any point.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "backup_repository/repository.h"
#include "backup_repository/repository_lock.h"
#include "backup_repository/retention.h"

namespace parley::backup_repository {

// Says which backups a cluster may prune: its own, and those of its predecessors that have stopped.
struct Ownership {
  base::ClusterId cluster_id;
  std::vector<base::ClusterId> predecessors;  // The clusters from whose backups this cluster was restored.
  // The time at which this cluster began to make backups. A predecessor that has made a backup since then is
  // still running, so this cluster does not prune that predecessor's backups.
  std::int64_t since_unix_s = 0;
};

// Says which backups of each predecessor (see Ownership) are kept even if the retention policy would delete
// them.
enum class PredecessorProtection : std::uint8_t { all_backups, newest_backup, none };

struct PruneResult {
  std::size_t kept = 0;  // How many backups were kept, of those that the cluster may prune (see Ownership).
  std::size_t deleted = 0;
  std::vector<std::string> damaged;  // The backups whose manifests are damaged. They are never deleted.
};

// Deletes the backups in `ownership` that `policy` does not keep. `verified_name` is the backup that the
// caller has just written and verified, if any. If the repository does not list that backup, the call fails
// and deletes nothing. A backup counts as newer than another if its log position is higher. The following
// backups are kept regardless of the policy:
// - the newest backup, and the backup `verified_name`;
// - the newest backup that lacks no blob;
// - the predecessors' backups that `protection` names.
[[nodiscard]] Result<PruneResult> prune_backups(
    const Repository& repository, const RetentionPolicy& policy, const Ownership& ownership,
    const std::optional<std::string>& verified_name,
    PredecessorProtection protection = PredecessorProtection::all_backups);

// Deletes the data objects that no manifest needs, and returns their total size in bytes. An interrupted
// backup has no manifest, so its objects are deleted too, and the next backup cannot reuse them. Fails with
// ErrorKind::busy while another cluster holds a repository lock. Also fails if a completed backup has a
// damaged manifest, or a damaged or missing index, because it is then unknown which objects that backup
// needs.
[[nodiscard]] Result<std::uint64_t> collect_garbage(const Repository& repository, const LockOwner& owner,
                                                    std::size_t max_ids_in_memory = kMaxIdsInMemory);

}  // namespace parley::backup_repository
