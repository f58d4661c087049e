#include "node/storage/log_write_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::node {
namespace {

// A batch that installs a snapshot must start a new write (rule 8).
bool must_start_new_write(const raft::StorageBatch& batch) { return batch.installed.has_value(); }

}  // namespace

wal::DiskResult<std::optional<std::uint64_t>> LogWriteQueue::run(std::vector<LogJob> jobs) {
  for (LogJob& job : jobs) {
    if (auto* positions = std::get_if<std::vector<raft::DurablePosition>>(&job)) {
      log_.set_peer_positions(std::move(*positions));  // Written with the next entries or seal.
    } else {
      jobs_.push_back(std::move(job));
    }
  }
  blocked_by_.reset();
  std::optional<std::uint64_t> stored;
  while (!jobs_.empty() && !blocked_by_) {
    if (auto done = run_next(stored); !done) {
      return std::unexpected(done.error());
    }
  }
  if (blocked_by_) {
    if (auto done = compact_ahead_of_queue(); !done) {
      return std::unexpected(done.error());
    }
  }
  return stored;
}

wal::DiskResult<bool> LogWriteQueue::run_next(std::optional<std::uint64_t>& stored) {
  if (const auto* point = std::get_if<raft::CompactionPoint>(&jobs_.front())) {
    auto done = compact(*point);
    if (done && *done) {
      jobs_.pop_front();
    }
    return done;
  }
  if (std::holds_alternative<StartNewSegment>(jobs_.front())) {
    jobs_.pop_front();
    if (const auto done = log_.start_new_segment(); !done && !done.error().is_transient()) {
      return std::unexpected(done.error());
    }
    has_obsolete_segments_ = true;
    return true;
  }
  std::vector<raft::StorageBatch> batches;
  while (!jobs_.empty()) {
    auto* batch = std::get_if<raft::StorageBatch>(&jobs_.front());
    if (batch == nullptr || (!batches.empty() && must_start_new_write(*batch))) {
      break;
    }
    batches.push_back(std::move(*batch));
    jobs_.pop_front();
  }
  auto done = block_if_transient(log_.append_all(batches));
  if (done && *done) {
    stored = batches.back().number;
  } else if (done) {
    jobs_.insert(jobs_.begin(), std::make_move_iterator(batches.begin()),
                 std::make_move_iterator(batches.end()));
  }
  return done;
}

wal::DiskResult<bool> LogWriteQueue::compact(const raft::CompactionPoint& point) {
  auto done = block_if_transient(log_.compact(point));
  has_obsolete_segments_ = has_obsolete_segments_ || (done && *done);
  return done;
}

// Runs compaction ahead of the blocked batches. This is safe because all entries up to a compaction point
// were stored before the point was chosen, so no blocked batch changes them. If several compaction points are
// queued, only the newest is used, since it covers the older ones.
wal::DiskResult<void> LogWriteQueue::compact_ahead_of_queue() {
  std::optional<raft::CompactionPoint> newest;
  std::erase_if(jobs_, [&newest](LogJob& job) {
    auto* point = std::get_if<raft::CompactionPoint>(&job);
    if (point != nullptr) {
      newest = std::move(*point);
    }
    return point != nullptr;
  });
  if (!newest) {
    return {};
  }
  const auto done = compact(*newest);
  if (!done) {
    return std::unexpected(done.error());
  }
  if (!*done) {
    jobs_.emplace_front(std::move(*newest));
  }
  return {};
}

wal::DiskResult<bool> LogWriteQueue::block_if_transient(wal::DiskResult<void> done) {
  if (!done && !done.error().is_transient()) {
    return std::unexpected(done.error());
  }
  if (!done) {
    blocked_by_ = done.error();
  }
  return done.has_value();
}

wal::DiskResult<void> LogWriteQueue::delete_obsolete_segment() {
  const auto deleted = log_.delete_compacted_segment();
  if (!deleted) {
    return std::unexpected(deleted.error());
  }
  has_obsolete_segments_ = *deleted;
  return {};
}

}  // namespace parley::node
