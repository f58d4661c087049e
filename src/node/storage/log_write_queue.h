// LogWriteQueue executes writes to the log in the order in which they were queued. Consecutive batches
// share one write and one sync (group commit). The other jobs compact the log, and record the members'
// durable log positions.
//
// If a job fails for lack of disk space, it blocks the queue until a retry succeeds. Only compaction may
// overtake blocked jobs, because it frees space.
//
// Passive. Used only on the disk thread, or directly by a simulated node.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <variant>
#include <vector>

#include "raft/policy/durable_positions.h"
#include "raft/types.h"
#include "wal/log.h"

namespace parley::node {

using LogJob = std::variant<raft::StorageBatch, raft::CompactionPoint, std::vector<raft::StoredPlace>>;

class LogJobs {
 public:
  explicit LogJobs(wal::Log& log) : log_(log) {}

  // Appends `jobs` to the queue and executes as many jobs as possible. Returns the number of the last batch
  // that this call stored, or nullopt if it stored none. After an error, the log must not be used again.
  [[nodiscard]] wal::DiskResult<std::optional<std::uint64_t>> run(std::vector<LogJob> jobs);

  // Returns the error that blocks the queue, if any. Calling run() with an empty list retries the blocked
  // jobs.
  [[nodiscard]] const std::optional<wal::DiskError>& waits_for() const { return waits_for_; }

  // Returns true if compacted segments may be waiting to be deleted.
  [[nodiscard]] bool has_covered() const { return has_covered_; }
  // Deletes at most one segment, because each deletion needs a sync during which batches wait. The first
  // compaction of a long log can free thousands of segments.
  [[nodiscard]] wal::DiskResult<void> delete_covered();

 private:
  // The functions that return a bool return false if the job is blocked and must be retried.
  [[nodiscard]] wal::DiskResult<bool> store_next(std::optional<std::uint64_t>& stored);
  [[nodiscard]] wal::DiskResult<bool> compact(const raft::CompactionPoint& point);
  [[nodiscard]] wal::DiskResult<void> compact_first();
  [[nodiscard]] wal::DiskResult<bool> done_or_waits(wal::DiskResult<void> done);

  wal::Log& log_;
  std::deque<LogJob> jobs_;
  std::optional<wal::DiskError> waits_for_;
  bool has_covered_ = false;
};

}  // namespace parley::node
