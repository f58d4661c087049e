// BackupCopier asks the apply thread to copy the state for backups, one copy at a time. It blocks the
// backup's own thread until the copy is finished. Thread-safe.
//
// A snapshot takes precedence over a backup, because another node cannot catch up without the snapshot, and
// the cluster has one replica fewer in the meantime. So a backup waits while the state is being copied for a
// snapshot, and starts its copy again if a snapshot interrupts it. A backup cannot use the snapshot's file,
// which the SnapshotSender may delete at any time.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <expected>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "node/storage/snapshot_job.h"

namespace parley::node {

struct BackupCopyLimits {
  // How often a waiting backup asks for its copy again, and checks whether it has been cancelled.
  std::chrono::milliseconds poll_interval{250};
  // A backup must wait while the state is being copied for a snapshot. The backup fails if it is still
  // waiting after this time. Six hours is enough for even a busy node to copy more than 200 GB.
  std::chrono::milliseconds max_wait = std::chrono::hours(6);
  // A backup fails once snapshots have interrupted its copy this many times.
  int max_interruptions = 5;
};

class BackupCopier {
 public:
  // Starts copying the state to `file` in the data folder. The copy's id is kBackupCopyId. If this function
  // returns true, on_copied() is called when the copy ends.
  using StartCopy = std::function<bool(const std::string& file)>;
  using RemoveFile = std::function<void(const std::string& file)>;
  // Returns whether the backup is no longer needed. It is called without any lock held.
  using IsCancelled = std::function<bool()>;

  BackupCopier(StartCopy start_copy, RemoveFile remove_file, BackupCopyLimits limits = {})
      : start_copy_(std::move(start_copy)), remove_file_(std::move(remove_file)), limits_(limits) {}

  // Copies the state to `file`, and returns the size of the copy in bytes. If the backup is stopped or
  // cancelled during the copy, this returns early, and the file is removed once the copy has ended.
  [[nodiscard]] std::expected<std::uint64_t, CopyFailure> copy(const std::string& file,
                                                               const std::stop_token& stop,
                                                               const IsCancelled& is_cancelled);
  void on_copied(const StateCopied& copied);

 private:
  // Asks for the copy once, and returns the apply thread's response. Returns nullopt if the backup was
  // stopped or cancelled first.
  [[nodiscard]] std::optional<StateCopied> try_copy(const std::string& file, const std::stop_token& stop,
                                                    const IsCancelled& is_cancelled);
  // Waits until `is_done` returns true. Returns false if the backup is stopped or cancelled first.
  [[nodiscard]] bool wait_until(std::unique_lock<std::mutex>& lock, const std::stop_token& stop,
                                const IsCancelled& is_cancelled, const std::function<bool()>& is_done);
  // Waits for one poll interval. Returns false if the backup has been stopped or cancelled.
  [[nodiscard]] bool pause(const std::stop_token& stop, const IsCancelled& is_cancelled);

  const StartCopy start_copy_;
  const RemoveFile remove_file_;
  const BackupCopyLimits limits_;
  std::mutex mutex_;  // Guards all fields below.
  std::condition_variable_any copy_changed_;
  bool is_copying_ = false;
  std::optional<StateCopied> copied_;
  // If a backup is stopped or cancelled while the state is still being copied for it, this is the name of the
  // copy's file, which is deleted when the copying ends. Empty otherwise.
  std::string abandoned_file_;
};

}  // namespace parley::node
