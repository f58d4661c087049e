// LogWriteQueue executes writes to the log in the order in which they were queued. Consecutive batches share
// one write and one sync (group commit). The other queued jobs compact the log or start a new segment. The
// members' durable positions bypass the queue: the log writes them with its next entries or seal.
//
// If a batch or a compaction fails for lack of disk space, memory or file descriptors, it blocks the queue
// until a retry succeeds. Compaction overtakes blocked jobs, because it frees space.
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

// Calls wal::Log::start_new_segment(). After a transient error, such as a full disk, this job is dropped, so
// that it never blocks the queue.
struct StartNewSegment {};

using LogJob = std::variant<raft::StorageBatch, raft::CompactionPoint, std::vector<raft::DurablePosition>,
                            StartNewSegment>;

class LogWriteQueue {
 public:
  explicit LogWriteQueue(wal::Log& log) : log_(log) {}

  // Appends `jobs` to the queue and executes as many jobs as possible. Returns the `number` of the last
  // raft::StorageBatch that this call stored, if any. If this method returns an error, the log must not be
  // used again. A transient error, such as a full disk, is not returned (see blocked_by()).
  [[nodiscard]] wal::DiskResult<std::optional<std::uint64_t>> run(std::vector<LogJob> jobs);

  // Returns the transient error that blocks the queue, if any. Calling run() with an empty list retries the
  // blocked jobs.
  [[nodiscard]] const std::optional<wal::DiskError>& blocked_by() const { return blocked_by_; }

  // Returns true if compacted segments may be waiting to be deleted.
  [[nodiscard]] bool has_obsolete_segments() const { return has_obsolete_segments_; }
  // Deletes at most one segment, because each deletion needs a sync during which batches wait. The first
  // compaction of a long log can free thousands of segments.
  [[nodiscard]] wal::DiskResult<void> delete_obsolete_segment();

 private:
  // The functions that return a bool return false if the job is blocked and must be retried.
  [[nodiscard]] wal::DiskResult<bool> run_next(std::optional<std::uint64_t>& stored);
  [[nodiscard]] wal::DiskResult<bool> compact(const raft::CompactionPoint& point);
  [[nodiscard]] wal::DiskResult<void> compact_ahead_of_queue();
  [[nodiscard]] wal::DiskResult<bool> block_if_transient(wal::DiskResult<void> done);

  wal::Log& log_;
  std::deque<LogJob> jobs_;
  std::optional<wal::DiskError> blocked_by_;
  bool has_obsolete_segments_ = false;
};

}  // namespace parley::node
