#include "node/storage/disk_writer.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxQueuedBatches = 4096;
constexpr std::chrono::milliseconds kSealAfter{10};
// The pause between the deletions of two compacted segments. Each deletion needs a sync, which holds up log
// writes for a few milliseconds.
constexpr std::chrono::milliseconds kSegmentDeletionInterval{20};
constexpr std::chrono::milliseconds kBlockedWriteRetryInterval{100};  // For writes that wait for free space.

}  // namespace

DiskWriter::DiskWriter(wal::Log& log, OnStored on_stored, OnFailed on_failed)
    : log_(log),
      on_stored_(std::move(on_stored)),
      on_failed_(std::move(on_failed)),
      queue_("disk", kMaxQueuedBatches),
      jobs_(log),
      thread_([this] { run(); }) {}

DiskWriter::~DiskWriter() { abandon(); }

void DiskWriter::stop() {
  is_stopping_ = true;
  queue_.close();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void DiskWriter::abandon() {
  is_abandoned_ = true;
  stop();
}

bool DiskWriter::store(raft::StorageBatch& batch) {
  LogJob job = std::move(batch);
  if (queue_.try_push(std::move(job))) {
    return true;
  }
  batch = std::move(std::get<raft::StorageBatch>(job));
  return false;
}

bool DiskWriter::run_jobs(std::vector<LogJob> jobs) {
  const auto began_at = std::chrono::steady_clock::now();
  const auto stored = jobs_.run(std::move(jobs));
  if (!stored) {
    on_failed_("cannot write the log: " + stored.error().describe());
    return false;
  }
  const auto ended_at = std::chrono::steady_clock::now();
  next_retry_ = ended_at + kBlockedWriteRetryInterval;
  log_blocked_change();
  if (!*stored) {
    return true;
  }
  writes_.fetch_add(1, std::memory_order_relaxed);
  write_us_.fetch_add(static_cast<std::uint64_t>(
                          std::chrono::duration_cast<std::chrono::microseconds>(ended_at - began_at).count()),
                      std::memory_order_relaxed);
  on_stored_(**stored);
  return true;
}

void DiskWriter::log_blocked_change() {
  const auto& blocking_error = jobs_.blocked_by();
  if (blocking_error.has_value() == std::exchange(has_logged_blocked_, blocking_error.has_value())) {
    return;
  }
  if (blocking_error) {
    spdlog::warn("log writes are paused and will be retried: {}", blocking_error->describe());
  } else {
    spdlog::info("log writes have resumed");
  }
}

bool DiskWriter::delete_segment_if_due(std::chrono::steady_clock::time_point now) {
  if (!jobs_.has_obsolete_segments() || now < next_deletion_) {
    return true;
  }
  next_deletion_ = now + kSegmentDeletionInterval;
  if (auto done = jobs_.delete_obsolete_segment(); !done) {
    on_failed_("cannot compact the log: " + done.error().describe());
    return false;
  }
  return true;
}

bool DiskWriter::seal(std::chrono::steady_clock::time_point now) {
  const auto sealed = log_.seal();
  if (!sealed && !sealed.error().is_transient()) {
    on_failed_("cannot seal the log: " + sealed.error().describe());
    return false;
  }
  seal_at_ = sealed ? std::nullopt : std::optional(now + kBlockedWriteRetryInterval);
  return true;
}

void DiskWriter::run() {
  using Clock = std::chrono::steady_clock;
  set_thread_name("disk");
  seal_at_ = Clock::now() + kSealAfter;
  while (true) {
    // The log is not sealed while jobs are blocked, because the seal would use the free space that they are
    // waiting for.
    const bool is_blocked = jobs_.blocked_by().has_value();
    const auto next_job_at = is_blocked ? next_retry_ : seal_at_.value_or(Clock::time_point::max());
    const auto deletion_at = jobs_.has_obsolete_segments() ? next_deletion_ : Clock::time_point::max();
    auto queued = queue_.pop_all_until(std::min(next_job_at, deletion_at));
    if (is_abandoned_) {
      return;
    }
    const auto now = Clock::now();
    if (!queued.empty() || (is_blocked && now >= next_retry_)) {
      if (!run_jobs({std::make_move_iterator(queued.begin()), std::make_move_iterator(queued.end())})) {
        return;
      }
      seal_at_ = Clock::now() + kSealAfter;
    } else if (is_stopping_ && (is_blocked || !seal_at_)) {
      return;  // The queue is empty, and the log is either sealed or cannot be written.
    } else if (!is_blocked && seal_at_ && (is_stopping_ || now >= *seal_at_)) {
      if (!seal(now)) {
        return;
      }
      if (is_stopping_) {
        return;
      }
    }
    if (!delete_segment_if_due(Clock::now())) {
      return;
    }
  }
}

}  // namespace parley::node
