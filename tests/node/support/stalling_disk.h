// StallingDisk wraps the real file system. A test can count, block or fail the syncs of its files, and can
// make it report less free space than there is.
//
// Thread-safe. It must outlive the node that uses it.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>

#include "wal/file_system.h"

namespace parley::node::testing {

class StallingDisk final : public wal::FileSystem {
 public:
  // While the disk is stalled, every sync of a file blocks.
  void set_stalled(bool stalled);
  // Makes all further syncs of files fail with EIO.
  void fail_syncs();
  // Makes the disk report a size of 1 GiB, of which `free_bytes` are free. Writes are not actually limited.
  void set_free_bytes(std::uint64_t free_bytes) { free_bytes_ = free_bytes; }
  // Returns the number of file syncs that have succeeded.
  [[nodiscard]] std::uint64_t sync_count() const { return sync_count_; }

  // The wal::FileSystem interface.
  [[nodiscard]] wal::DiskResult<std::unique_ptr<wal::FolderLock>> lock_folder(
      const std::string& path) override;
  [[nodiscard]] wal::DiskResult<std::unique_ptr<wal::File>> create(const std::string& path) override;
  [[nodiscard]] wal::DiskResult<std::unique_ptr<wal::File>> open(const std::string& path) override;
  [[nodiscard]] wal::DiskResult<void> rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] wal::DiskResult<void> remove(const std::string& path) override;
  [[nodiscard]] wal::DiskResult<void> make_folder(const std::string& path) override;
  [[nodiscard]] wal::DiskResult<void> sync_folder(const std::string& path) override;
  [[nodiscard]] wal::DiskResult<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] wal::DiskResult<wal::DiskSpace> disk_space(const std::string& path) override;

  // A file calls this before each sync. Blocks while the disk is stalled. Returns false if the sync must
  // fail.
  [[nodiscard]] bool wait_before_sync();
  void count_sync() { ++sync_count_; }

 private:
  std::unique_ptr<wal::FileSystem> real_ = wal::make_posix_file_system();
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_stalled_ = false;
  bool is_failing_ = false;
  std::atomic<std::uint64_t> sync_count_{0};
  std::atomic<std::uint64_t> free_bytes_{UINT64_MAX};
};

}  // namespace parley::node::testing
