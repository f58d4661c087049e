// The production implementation of FileSystem and File, on top of POSIX system calls.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "base/os/file_descriptor.h"
#include "wal/direct_writer.h"
#include "wal/file_system.h"

namespace parley::wal {
namespace {

constexpr ::mode_t kFileMode = 0600;
constexpr ::mode_t kFolderMode = 0700;

std::unexpected<DiskError> failed(std::string operation, std::string path, int errno_value) {
  return std::unexpected(
      DiskError{.operation = std::move(operation), .path = std::move(path), .errno_value = errno_value});
}

DiskResult<base::FileDescriptor> open_descriptor(const std::string& operation, const std::string& path,
                                                 int flags) {
  int number = -1;
  do {
    number = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
  } while (number < 0 && errno == EINTR);
  if (number < 0) {
    return failed(operation, path, errno);
  }
  return base::FileDescriptor(number);
}

// Whether syncfs() is as safe as a sync of each file. syncfs() reports lost writes only since Linux 5.8. On
// some file systems, such as those that use FUSE, syncfs() also returns before the data is on stable storage.
bool is_syncfs_reliable(const base::FileDescriptor& file) {
  struct ::utsname kernel{};
  struct ::statfs info{};
  if (::uname(&kernel) != 0 || ::strverscmp(kernel.release, "5.8") < 0 || ::fstatfs(file.fd(), &info) != 0) {
    return false;
  }
  const auto type = static_cast<std::uint32_t>(info.f_type);
  return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC;
}

class PosixFile final : public File {
 public:
  PosixFile(base::FileDescriptor descriptor, std::string path)
      : descriptor_(std::move(descriptor)), path_(std::move(path)) {}

  DiskResult<void> write_at(std::uint64_t offset_bytes, std::string_view bytes) override {
    if (direct_) {
      direct_->invalidate_cached_block();
    }
    while (!bytes.empty()) {
      const ::ssize_t written =
          ::pwrite(descriptor_.fd(), bytes.data(), bytes.size(), static_cast<::off_t>(offset_bytes));
      if (written < 0) {
        if (errno == EINTR) {
          continue;
        }
        return failed("write", path_, errno);
      }
      offset_bytes += static_cast<std::uint64_t>(written);
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return {};
  }

  DiskResult<void> write_synced(std::uint64_t offset_bytes, std::string_view bytes) override {
    if (!std::exchange(has_tried_direct_, true)) {
      direct_ = DirectWriter::open(descriptor_);
    }
    if (!direct_) {
      return File::write_synced(offset_bytes, bytes);
    }
    const int error = direct_->write(descriptor_, offset_bytes, bytes);
    if (error == EINVAL) {
      direct_.reset();
      return File::write_synced(offset_bytes, bytes);
    }
    return error == 0 ? DiskResult<void>() : failed("write and sync", path_, error);
  }

  void finish_writing() override { direct_.reset(); }

  DiskResult<std::string> read_at(std::uint64_t offset_bytes, std::size_t size_bytes) override {
    std::string bytes(size_bytes, '\0');
    std::size_t total_read = 0;
    while (total_read < size_bytes) {
      const ::ssize_t got = ::pread(descriptor_.fd(), bytes.data() + total_read, size_bytes - total_read,
                                    static_cast<::off_t>(offset_bytes + total_read));
      if (got < 0) {
        if (errno == EINTR) {
          continue;
        }
        return failed("read", path_, errno);
      }
      if (got == 0) {
        break;
      }
      total_read += static_cast<std::size_t>(got);
    }
    bytes.resize(total_read);
    return bytes;
  }

  DiskResult<std::uint64_t> size_bytes() override {
    struct ::stat info{};
    if (::fstat(descriptor_.fd(), &info) != 0) {
      return failed("stat", path_, errno);
    }
    return static_cast<std::uint64_t>(info.st_size);
  }

  DiskResult<void> sync_data() override {
    // Do not retry, even after EINTR. After any error it is unknown which pages the kernel still considers
    // dirty, so a retry could succeed without writing the data.
    if (::fdatasync(descriptor_.fd()) != 0) {
      return failed("fdatasync", path_, errno);
    }
    return {};
  }

  DiskResult<bool> sync_file_system() override {
    if (!is_syncfs_reliable(descriptor_)) {
      return false;
    }
    // On ext4 without a journal, syncfs() writes some metadata after it has flushed the disk's cache. The
    // fsync() flushes the cache once more.
    if (::syncfs(descriptor_.fd()) != 0 || ::fsync(descriptor_.fd()) != 0) {
      return failed("syncfs", path_, errno);
    }
    return true;
  }

 private:
  base::FileDescriptor descriptor_;
  std::string path_;
  std::optional<DirectWriter> direct_;
  bool has_tried_direct_ = false;
};

class PosixFolderLock final : public FolderLock {
 public:
  PosixFolderLock(base::FileDescriptor folder, base::FileDescriptor file)
      : folder_(std::move(folder)), file_(std::move(file)) {}

 private:
  base::FileDescriptor folder_;
  base::FileDescriptor file_;
};

// Takes an fcntl lock on the file `lock` in the folder. On a network file system, flock() on a folder does
// not exclude other machines, but this lock does, if the server supports locks. An fcntl lock belongs to the
// process, and closing any descriptor of the file releases it, so no other code in this process may open
// this file.
DiskResult<base::FileDescriptor> lock_for_other_machines(const std::string& folder) {
  const std::string path = folder + "/lock";
  auto descriptor = open_descriptor("lock", path, O_RDWR | O_CREAT | O_NOFOLLOW);
  if (!descriptor) {
    return descriptor;
  }
  struct ::flock whole_file{};
  whole_file.l_type = F_WRLCK;
  whole_file.l_whence = SEEK_SET;
  if (::fcntl(descriptor->fd(), F_SETLK, &whole_file) != 0) {
    const bool is_held = errno == EACCES || errno == EAGAIN;
    return is_held ? failed("another machine is using this folder: lock", path, EWOULDBLOCK)
                   : failed("lock", path, errno);
  }
  return descriptor;
}

class PosixFileSystem final : public FileSystem {
 public:
  DiskResult<std::unique_ptr<FolderLock>> lock_folder(const std::string& path) override {
    // Lock the folder itself, in addition to the file that lock_for_other_machines() locks. That file alone
    // is not enough: it could be deleted, and another process could then create and lock a new one.
    auto descriptor = open_descriptor("lock", path, O_RDONLY | O_DIRECTORY);
    if (!descriptor) {
      return std::unexpected(descriptor.error());
    }
    if (::flock(descriptor->fd(), LOCK_EX | LOCK_NB) != 0) {
      return failed(errno == EWOULDBLOCK ? "another process is using this folder: lock" : "lock", path,
                    errno);
    }
    auto file = lock_for_other_machines(path);
    if (!file) {
      return std::unexpected(file.error());
    }
    return std::make_unique<PosixFolderLock>(std::move(*descriptor), std::move(*file));
  }

  DiskResult<std::unique_ptr<File>> create(const std::string& path) override {
    return open_file("create", path, O_CREAT | O_EXCL | O_RDWR);
  }

  DiskResult<std::unique_ptr<File>> open(const std::string& path) override {
    return open_file("open", path, O_RDWR | O_NOFOLLOW);
  }

  DiskResult<void> rename(const std::string& from, const std::string& to) override {
    if (std::rename(from.c_str(), to.c_str()) != 0) {
      return failed("rename", from, errno);
    }
    return {};
  }

  DiskResult<void> remove(const std::string& path) override {
    if (::unlink(path.c_str()) != 0) {
      return failed("remove", path, errno);
    }
    return {};
  }

  DiskResult<void> make_folder(const std::string& path) override {
    if (::mkdir(path.c_str(), kFolderMode) != 0 && errno != EEXIST) {
      return failed("create folder", path, errno);
    }
    return {};
  }

  DiskResult<void> sync_folder(const std::string& path) override {
    const auto descriptor = open_descriptor("open folder", path, O_RDONLY | O_DIRECTORY);
    if (!descriptor) {
      return std::unexpected(descriptor.error());
    }
    if (::fsync(descriptor->fd()) != 0) {
      return failed("sync folder", path, errno);
    }
    return {};
  }

  DiskResult<std::vector<std::string>> list(const std::string& path) override {
    std::vector<std::string> names;
    std::error_code error;
    std::filesystem::directory_iterator entry(path, error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      names.push_back(entry->path().filename().string());
    }
    if (error && error != std::errc::no_such_file_or_directory) {
      return failed("list", path, error.value());
    }
    std::ranges::sort(names);
    return names;
  }

  DiskResult<DiskSpace> disk_space(const std::string& path) override {
    struct ::statvfs info{};
    if (::statvfs(path.c_str(), &info) != 0) {
      return failed("statvfs", path, errno);
    }
    if (info.f_blocks == 0) {
      return DiskSpace{};
    }
    return DiskSpace{.free_bytes = std::uint64_t{info.f_bavail} * info.f_frsize,
                     .size_bytes = std::uint64_t{info.f_blocks} * info.f_frsize};
  }

 private:
  static DiskResult<std::unique_ptr<File>> open_file(const std::string& operation, const std::string& path,
                                                     int flags) {
    auto descriptor = open_descriptor(operation, path, flags);
    if (!descriptor) {
      return std::unexpected(descriptor.error());
    }
    return std::make_unique<PosixFile>(std::move(*descriptor), path);
  }
};

}  // namespace

std::unique_ptr<FileSystem> make_posix_file_system() { return std::make_unique<PosixFileSystem>(); }

}  // namespace parley::wal
