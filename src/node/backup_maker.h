// BackupMaker: passes a read barrier, has the state copied, checks every row of the copy, and packs it as
// fast as it is taken; all on a thread of its own. Owned by: the replica. Any thread.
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
#include "node/chat_node.h"
#include "node/snapshot_job.h"
#include "wal/file_system.h"

namespace parley::node {

class BackupMaker {
 public:
  // `copy_state`: as kBackupCopy, into this file of the folder; on_copied() follows unless it says false.
  BackupMaker(ChatNode& node, wal::FileSystem& files, const std::string& folder, std::string sqlite_vfs,
              std::function<bool(const std::string& file)> copy_state);

  void begin(std::shared_ptr<BackupSink> sink);
  void on_copied(const StateCopied& copied);
  // For good.
  void stop();

 private:
  [[nodiscard]] base::Result<void> make(BackupSink& sink, const std::stop_token& stop);
  [[nodiscard]] base::Result<void> pack(const backup::Contents& contents, bool is_stale, BackupSink& sink,
                                        const std::stop_token& stop);
  template <class T>
  void tell(std::optional<T>& place, T news);
  // Nothing: it was stopped first.
  template <class T>
  [[nodiscard]] std::optional<T> wait_for(std::optional<T>& place, const std::stop_token& stop);

  ChatNode& node_;
  wal::FileSystem& files_;
  const std::string file_ = "copy-" + std::to_string(kBackupCopy) + ".db";
  const std::string path_;
  const std::string sqlite_vfs_;
  const std::function<bool(const std::string&)> copy_state_;
  std::mutex mutex_;  // guards all below
  std::condition_variable_any told_;
  std::optional<bool> has_passed_barrier_;
  std::optional<StateCopied> copied_;
  bool is_busy_ = false;
  bool is_stopped_ = false;
  std::jthread thread_;
};

}  // namespace parley::node
