// BackupMaker creates a backup of a running node, on its own thread. It passes a read barrier, has the apply
// thread copy the state, and verifies every row of the copy. It then streams the copy and its blobs to a
// sink, as fast as the sink accepts them. Only one backup runs at a time. Thread-safe.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "backup/backup_format.h"
#include "node/api/chat_node.h"
#include "node/files/blob_thread.h"
#include "node/storage/snapshot_job.h"
#include "wal/file_system.h"

namespace parley::node {

class BackupMaker {
 public:
  // `copy_state` starts copying the state to `file` in the data folder, with the id kBackupCopyId. If it
  // returns true, on_copied() is called when the copy ends.
  BackupMaker(ChatNode& node, BlobThread& blobs, wal::FileSystem& files, const std::string& folder,
              std::string sqlite_vfs, std::function<bool(const std::string& file)> copy_state);

  void start(std::shared_ptr<BackupSink> sink);
  void on_copied(const StateCopied& copied);
  // Cancels a running backup and rejects all later ones.
  void stop();

 private:
  [[nodiscard]] base::Result<void> make_backup(BackupSink& sink, const std::stop_token& stop);
  // Passes bytes to the sink, after waiting until the sink is ready for more.
  using Emit = std::function<base::Result<void>(std::string)>;
  [[nodiscard]] base::Result<void> pack_state(backup::Packer& packer, std::uint64_t size_bytes,
                                              const Emit& emit);
  [[nodiscard]] base::Result<void> pack_blobs(backup::Packer& packer, const Emit& emit,
                                              const std::stop_token& stop);
  // Stores `value` in `slot` and wakes the backup thread.
  template <class T>
  void set_result(std::optional<T>& slot, T value);
  // Waits until `slot` has a value and takes it. Returns nullopt if a stop is requested first.
  template <class T>
  [[nodiscard]] std::optional<T> wait_for(std::optional<T>& slot, const std::stop_token& stop);

  ChatNode& node_;
  BlobThread& blobs_;
  wal::FileSystem& files_;
  const std::string file_ = "copy-" + std::to_string(kBackupCopyId) + ".db";
  const std::string path_;
  const std::string sqlite_vfs_;
  const std::function<bool(const std::string&)> copy_state_;
  std::mutex mutex_;  // Guards all fields below.
  std::condition_variable_any result_ready_;
  std::optional<bool> has_passed_barrier_;
  std::optional<StateCopied> copied_;
  std::optional<base::Result<base::Payload>> blob_;
  bool is_busy_ = false;
  bool is_stopped_ = false;
  std::jthread thread_;
};

}  // namespace parley::node
