// DiskWriter runs the disk thread, which does all writing to the log. Consecutive queued batches share one
// write and one sync (group commit). After 10 ms without work, the thread seals the log: it appends an empty
// batch, so that recovery cannot mistake damage to the last real batch for a torn tail. The thread also
// deletes compacted segments, one at a time.
//
// A write that fails for lack of disk space, memory or file descriptors is retried. Any other failed write or
// sync ends the process (rule 2). Retrying those would be unsafe: the kernel may have marked the lost pages
// as clean, and a second sync would then succeed without writing them.
//
// The core loop calls the methods that queue work.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "node/storage/log_write_queue.h"
#include "raft/types.h"
#include "wal/log.h"

namespace parley::node {

class DiskWriter {
 public:
  // Called on the disk thread when all batches up to `batch_number` are on stable storage.
  using OnStored = std::move_only_function<void(std::uint64_t batch_number)>;
  // Called on the disk thread when the log can no longer be written.
  using OnFailed = std::move_only_function<void(const std::string& message)>;

  DiskWriter(wal::Log& log, OnStored on_stored, OnFailed on_failed);
  ~DiskWriter();
  DiskWriter(const DiskWriter&) = delete;
  DiskWriter& operator=(const DiskWriter&) = delete;

  // Queues a batch. Batches must be passed in order of their numbers. If the queue is full, returns false and
  // leaves `batch` unchanged.
  [[nodiscard]] bool store(raft::StorageBatch& batch);
  // Queues a compaction behind the batches that are already queued. Returns false if the queue is full.
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) { return queue_.try_push(point); }
  // Queues a request to end the current segment. The request runs after the batches that are already queued.
  // Returns false if the queue is full.
  [[nodiscard]] bool start_new_segment() { return queue_.try_push(StartNewSegment{}); }
  // Queues the members' durable log positions, which the log records for rollback detection (rule 14).
  // Returns false if the queue is full.
  [[nodiscard]] bool record_durable_positions(const std::vector<raft::DurablePosition>& positions) {
    return queue_.try_push(positions);
  }
  // Writes the queued batches, seals the log, and joins the thread. Batches that are waiting for free space
  // are dropped, which is safe because they were never acknowledged.
  void stop();
  // Stops as if the process had crashed: queued batches are dropped, and the log is not sealed.
  void abandon();

  // The number of group commits since the start, and their total duration. Thread-safe.
  [[nodiscard]] std::uint64_t writes() const { return writes_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t write_us() const { return write_us_.load(std::memory_order_relaxed); }

 private:
  void run();
  [[nodiscard]] bool run_jobs(std::vector<LogJob> jobs);
  void log_blocked_change();
  [[nodiscard]] bool seal(std::chrono::steady_clock::time_point now);
  [[nodiscard]] bool delete_segment_if_due(std::chrono::steady_clock::time_point now);

  wal::Log& log_;
  OnStored on_stored_;
  OnFailed on_failed_;
  base::BoundedQueue<LogJob> queue_;
  std::atomic<bool> is_stopping_{false};
  std::atomic<bool> is_abandoned_{false};
  std::atomic<std::uint64_t> writes_{0};
  std::atomic<std::uint64_t> write_us_{0};
  // The following fields are used only on the disk thread.
  LogWriteQueue jobs_;
  std::chrono::steady_clock::time_point next_deletion_;
  std::chrono::steady_clock::time_point next_retry_;              // When to retry the blocked jobs.
  std::optional<std::chrono::steady_clock::time_point> seal_at_;  // Empty if the log is already sealed.
  bool has_logged_blocked_ = false;  // The warning that writes are blocked has been logged.
  std::jthread thread_;
};

}  // namespace parley::node
