// BackupMaker prepares the backups of a running node. For each backup it tries to pass a read barrier, has
// the apply thread copy the state, and verifies every row of the copy. If the read barrier fails, a scheduled
// backup fails too, whereas a streamed backup is still made but marked as stale. Thread-safe.
//
// A streamed backup (`parley cluster backup`) and a scheduled backup can run side by side, each with its own
// copy of the state. A scheduled backup that uploads slowly therefore does not delay the operator's streamed
// backup. The two backups take turns only while the state is being copied (see BackupCopier).
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

#include "backup/backup_source.h"
#include "node/api/chat_node.h"
#include "node/files/blob_router.h"
#include "node/recovery/backup_copier.h"
#include "node/storage/snapshot_job.h"
#include "wal/file_system.h"

namespace parley::node {

class BackupMaker {
 public:
  BackupMaker(ChatNode& node, BlobRouter& blobs, wal::FileSystem& files, std::string folder,
              std::string sqlite_vfs, BackupCopier::StartCopy copy_state);

  // Streams a backup to `sink` on a separate thread, as fast as the sink accepts the data. Only one streamed
  // backup runs at a time. While the thread waits for the copy of the state, it regularly calls the sink's
  // on_piece() with no data. The result of that call shows whether the client has gone away.
  void start(std::shared_ptr<BackupSink> sink);
  // Copies and verifies the state for a scheduled backup. Replica::open_backup_source() has the details.
  [[nodiscard]] backup::SourceResult open_source(const std::stop_token& stop);
  void on_copied(const StateCopied& copied) { copier_.on_copied(copied); }
  // Cancels a streamed backup and rejects all later ones.
  void stop();

 private:
  class DeletionPause;

  [[nodiscard]] backup::Status stream_backup(BackupSink& sink, const std::stop_token& stop);
  [[nodiscard]] bool pass_read_barrier(const std::stop_token& stop);
  // Copies the state to a new file, and returns a backup source that reads from the copy. `file_number`
  // becomes part of the file's name, so that the copies of two backups do not collide.
  [[nodiscard]] backup::SourceResult open_copy(std::uint64_t file_number, const std::stop_token& stop,
                                               const BackupCopier::IsCancelled& is_cancelled);
  // Adds `change` to the number of reasons to pause the deletion of blobs. Each open copy of the state is
  // such a reason, because it may refer to blobs that the live state no longer needs.
  void count_deletion_pauses(int change);

  ChatNode& node_;
  BlobRouter& blobs_;
  wal::FileSystem& files_;
  const std::string folder_;
  const std::string sqlite_vfs_;
  BackupCopier copier_;
  std::mutex mutex_;  // Guards all fields below.
  int deletion_pauses_ = 0;
  bool is_streaming_ = false;
  bool is_stopped_ = false;
  std::jthread thread_;
};

}  // namespace parley::node
