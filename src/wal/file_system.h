// FileSystem and File are the interfaces through which a node accesses the files in its data folder, such as
// the log, the blobs and the marker files. In tests, SQLite uses them too. The production implementation uses
// POSIX calls. The simulator's implementation can lose unsynced bytes, tear sectors, fail syncs and run out
// of space.
//
// Implementations must allow different threads to use different files at the same time.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace parley::wal {

struct DiskError {
  std::string operation;  // For example "write" or "fdatasync".
  std::string path;
  int errno_value = 0;
  [[nodiscard]] std::string describe() const;
  // Whether disk space, memory or file descriptors ran out, so that a new attempt may succeed later.
  [[nodiscard]] bool is_transient() const;
  // Whether no file descriptor was available. In that case the operation did not touch the disk.
  [[nodiscard]] bool is_out_of_descriptors() const;
};

template <class T>
using DiskResult = std::expected<T, DiskError>;

class File {
 public:
  virtual ~File() = default;
  // Writes all of `bytes` at `offset_bytes`, continuing after short writes, or returns an error.
  [[nodiscard]] virtual DiskResult<void> write_at(std::uint64_t offset_bytes, std::string_view bytes) = 0;
  // Reads `size_bytes` bytes at `offset_bytes`. Returns fewer only at the end of the file.
  [[nodiscard]] virtual DiskResult<std::string> read_at(std::uint64_t offset_bytes,
                                                        std::size_t size_bytes) = 0;
  [[nodiscard]] virtual DiskResult<std::uint64_t> size_bytes() = 0;
  // Like fdatasync: on success, everything written is on stable storage. Do not simply retry a failed sync,
  // because the retry can succeed without writing the data.
  [[nodiscard]] virtual DiskResult<void> sync_data() = 0;
  // Writes and syncs, in a single operation where the disk supports that. This method may also write zeros
  // from the end of `bytes` to the next 4 KiB boundary. Those zeros can overwrite data or extend the file.
  [[nodiscard]] virtual DiskResult<void> write_synced(std::uint64_t offset_bytes, std::string_view bytes) {
    auto written = write_at(offset_bytes, bytes);
    return written ? sync_data() : written;
  }
  // Like syncfs(): returns true once all files and folders of this file's file system are on stable storage.
  // Returns an error if the disk has lost any write since this file was opened. Does nothing and returns
  // false if the file system cannot give these guarantees.
  [[nodiscard]] virtual DiskResult<bool> sync_file_system() { return false; }
  // Announces that no more writes will follow, so that resources needed only for writing can be released.
  virtual void finish_writing() {}
};

// An exclusive lock on a folder. It is released when this object is destroyed or the process dies.
class FolderLock {
 public:
  virtual ~FolderLock() = default;
};

// The size of a whole file system, and how much of it is available to this process.
struct DiskSpace {
  std::uint64_t free_bytes = UINT64_MAX;
  std::uint64_t size_bytes = UINT64_MAX;
};

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  // Locks the folder, so that no second log can use it from this process, another process or another machine.
  // Fails with EWOULDBLOCK if the folder is already locked. Creates a file named `lock` in the folder. That
  // file is never deleted.
  [[nodiscard]] virtual DiskResult<std::unique_ptr<FolderLock>> lock_folder(const std::string& path) = 0;
  // Creates a file with mode 0600. Fails if the file already exists.
  [[nodiscard]] virtual DiskResult<std::unique_ptr<File>> create(const std::string& path) = 0;
  // Opens an existing file for reading and writing.
  [[nodiscard]] virtual DiskResult<std::unique_ptr<File>> open(const std::string& path) = 0;
  // Renames `from` to `to`, and replaces any existing file named `to`. Like create() and remove(), it is
  // durable only after sync_folder().
  [[nodiscard]] virtual DiskResult<void> rename(const std::string& from, const std::string& to) = 0;
  [[nodiscard]] virtual DiskResult<void> remove(const std::string& path) = 0;
  // Creates a folder with mode 0700. Succeeds if the folder already exists.
  [[nodiscard]] virtual DiskResult<void> make_folder(const std::string& path) = 0;
  [[nodiscard]] virtual DiskResult<void> sync_folder(const std::string& path) = 0;
  // Returns the sorted names in a folder, without "." and "..". Returns an empty list if the folder is
  // missing.
  [[nodiscard]] virtual DiskResult<std::vector<std::string>> list(const std::string& path) = 0;
  // Returns the space of the file system that contains `path`, which must exist. A file system that reports
  // no size counts as unlimited.
  [[nodiscard]] virtual DiskResult<DiskSpace> disk_space(const std::string& path) = 0;
};

[[nodiscard]] std::unique_ptr<FileSystem> make_posix_file_system();

// Creates the folder if it is missing, and syncs its parent so that the folder survives a crash. It also
// syncs if the folder exists, because an earlier process run may have crashed before the sync. If this
// process is not allowed to sync the parent, or the file system does not support that, the sync is skipped.
[[nodiscard]] DiskResult<void> make_durable_folder(FileSystem& files, const std::string& path);

}  // namespace parley::wal
