// Writes one backup to a repository. The manifest is written last, so an interrupted backup does not appear
// in the repository, and the next backup reuses the objects that were written so far.
//
// The writer reads back the manifest and every new data object. It also checks the stored objects that
// this backup reuses:
// - It reads every index and every piece of the state. A restore needs every piece, and finds the blobs only
//   through the indexes.
// - For most blobs, it only looks at the repository's listing, which reveals a missing or truncated object. A
//   spot check reads about 1/256 of the blobs by size, and the next backup continues with other blobs. After
//   damage was found, a full check reads all blobs.
// A damaged object is written again, which also repairs the earlier backups that share it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "backup/backup_source.h"
#include "backup_repository/repository.h"

namespace parley::backup_repository {

// Where the spot check of the next backup continues. The spot checks of successive backups go through the
// stored blobs in order of id. Each backup has an allowance of bytes to read: 1/256 of the total size of
// those blobs.
struct SpotCheckProgress {
  std::uint32_t next_key = 0;  // The ObjectId::sort_key() at which the next spot check begins.
  // The rest of the allowance, which was too small for the next blob. It is added to the next backup's
  // allowance. Otherwise a blob that is larger than one allowance would never be checked.
  std::uint64_t unused_bytes = 0;
  bool operator==(const SpotCheckProgress&) const = default;
};

struct WriteOptions {
  base::ClusterId origin;  // The id of the cluster that made the chat's first scheduled backup.
  base::NodeId node;
  std::function<std::int64_t()> now_unix_s;
  // The time at which the backup began, which defaults to now. The backup::Source that is passed to
  // write_backup() must contain every change to the chat that was made before this time.
  std::optional<std::int64_t> started_unix_s;
  SpotCheckProgress spot_check;
  std::size_t max_ids_in_memory = kMaxIdsInMemory;
};

struct WrittenBackup {
  std::string name;
  BackupSummary summary;
  std::uint64_t repaired_objects = 0;
  SpotCheckProgress spot_check;
  bool has_found_abandoned_lock = false;
};

// Writes one backup of `source` to `repository`. If a blob must be written and `source` finds no intact
// copy, the blob is counted as missing, and the backup still succeeds.
[[nodiscard]] Result<WrittenBackup> write_backup(const Repository& repository, backup::Source& source,
                                                 const WriteOptions& options);

}  // namespace parley::backup_repository
