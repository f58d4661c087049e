#include "node/recovery/backup_copier.h"

#include <spdlog/spdlog.h>

namespace parley::node {

std::expected<std::uint64_t, CopyFailure> BackupCopier::copy(const std::string& file,
                                                             const std::stop_token& stop,
                                                             const IsCancelled& is_cancelled) {
  using enum CopyFailure::Cause;
  const auto deadline = std::chrono::steady_clock::now() + limits_.max_wait;
  int interruptions = 0;
  bool has_waited = false;
  while (const auto copied = try_copy(file, stop, is_cancelled)) {
    if (!copied->failure) {
      return copied->size_bytes;
    }
    const CopyFailure::Cause cause = copied->failure->cause;
    const bool was_interrupted = cause == interrupted_by_snapshot;
    // While this node is creating a snapshot for another node, the backup has to wait, and calls try_copy()
    // many times. The backup must not fail just because one of those calls finds the apply queue full.
    const bool may_retry =
        was_interrupted || cause == snapshot_in_progress || (has_waited && cause == apply_queue_full);
    if (!may_retry) {
      return std::unexpected(*copied->failure);
    }
    interruptions += was_interrupted ? 1 : 0;
    if (interruptions >= limits_.max_interruptions || std::chrono::steady_clock::now() >= deadline) {
      return std::unexpected(CopyFailure{cause,
                                         "this node keeps copying its state for other nodes that are "
                                         "catching up; try again later, or use another node"});
    }
    if (!std::exchange(has_waited, true) || was_interrupted) {
      spdlog::info("the backup is waiting until the state has been copied for another node");
    }
    if (!pause(stop, is_cancelled)) {
      break;
    }
  }
  return std::unexpected(
      CopyFailure{.message = stop.stop_requested() ? "the node is stopping" : "it was cancelled"});
}

void BackupCopier::on_copied(const StateCopied& copied) {
  const std::scoped_lock lock(mutex_);
  if (abandoned_file_.empty()) {
    copied_ = copied;
  } else {
    remove_file_(std::exchange(abandoned_file_, {}));
    is_copying_ = false;
  }
  copy_changed_.notify_all();
}

std::optional<StateCopied> BackupCopier::try_copy(const std::string& file, const std::stop_token& stop,
                                                  const IsCancelled& is_cancelled) {
  std::unique_lock lock(mutex_);
  if (!wait_until(lock, stop, is_cancelled, [this] { return !is_copying_; })) {
    return std::nullopt;
  }
  is_copying_ = true;
  lock.unlock();
  const bool has_started = start_copy_(file);
  lock.lock();
  if (!has_started) {
    copied_ =
        StateCopied{.id = kBackupCopyId,
                    .position = {},
                    .failure = CopyFailure{CopyFailure::Cause::apply_queue_full, "the node is overloaded"}};
  }
  if (!wait_until(lock, stop, is_cancelled, [this] { return copied_.has_value(); })) {
    abandoned_file_ = file;
    return std::nullopt;
  }
  is_copying_ = false;
  copy_changed_.notify_all();
  return std::exchange(copied_, std::nullopt);
}

bool BackupCopier::wait_until(std::unique_lock<std::mutex>& lock, const std::stop_token& stop,
                              const IsCancelled& is_cancelled, const std::function<bool()>& is_done) {
  while (!copy_changed_.wait_for(lock, stop, limits_.poll_interval, is_done)) {
    lock.unlock();
    const bool should_end = stop.stop_requested() || is_cancelled();
    lock.lock();
    if (should_end) {
      return is_done();  // The condition may have become true while the lock was released.
    }
  }
  return true;
}

bool BackupCopier::pause(const std::stop_token& stop, const IsCancelled& is_cancelled) {
  {
    std::unique_lock lock(mutex_);
    copy_changed_.wait_for(lock, stop, limits_.poll_interval, [] { return false; });
  }
  return !stop.stop_requested() && !is_cancelled();
}

}  // namespace parley::node
