// BackupMaker: passes a read barrier, has the state copied, checks every row of the copy, and packs it, with
// its blobs, as fast as it is taken; all on a thread of its own. Owned by: the replica. Any thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "backup/format.h"
#include "node/blob_thread.h"
#include "node/chat_node.h"
#include "node/snapshot_job.h"
#include "wal/file_system.h"

namespace parley::node {

class BackupMaker {
 public:
  // `copy_state`: as kBackupCopy, into this file of the folder; on_copied() follows unless it says false.
  BackupMaker(ChatNode& node, BlobThread& blobs, wal::FileSystem& files, const std::string& folder,
              std::string sqlite_vfs, std::function<bool(const std::string& file)> copy_state);

  void begin(std::shared_ptr<BackupSink> sink);
  void on_copied(const StateCopied& copied);
  // For good.
  void stop();

 private:
  [[nodiscard]] base::Result<void> make(BackupSink& sink, const std::stop_token& stop);
  // Waits until the sink takes more.
  using Give = std::function<base::Result<void>(std::string)>;
  [[nodiscard]] base::Result<void> pack_state(backup::Packer& packer, std::uint64_t size_bytes,
                                              const Give& give);
  [[nodiscard]] base::Result<void> pack_blobs(backup::Packer& packer, const Give& give,
                                              const std::stop_token& stop);
  template <class T>
  void tell(std::optional<T>& place, T news);
  // Nothing: it was stopped first.
  template <class T>
  [[nodiscard]] std::optional<T> wait_for(std::optional<T>& place, const std::stop_token& stop);

  ChatNode& node_;
  BlobThread& blobs_;
  wal::FileSystem& files_;
  const std::string file_ = "copy-" + std::to_string(kBackupCopy) + ".db";
  const std::string path_;
  const std::string sqlite_vfs_;
  const std::function<bool(const std::string&)> copy_state_;
  std::mutex mutex_;  // guards all below
  std::condition_variable_any told_;
  std::optional<bool> has_passed_barrier_;
  std::optional<StateCopied> copied_;
  std::optional<base::Result<base::Payload>> blob_;
  bool is_busy_ = false;
  bool is_stopped_ = false;
  std::jthread thread_;
};

}  // namespace parley::node
