#include "backup_repository/store/folder_store.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <tuple>

#include "base/os/atomic_file.h"
#include "base/os/file_descriptor.h"
#include "base/text/format_size.h"

namespace parley::backup_repository {
namespace {

constexpr const char* kNoSpaceRemedy =
    "; free space on that disk, lower backup-keep, or set backup-to to another disk or an S3 bucket";

// Returns the number of bytes that must stay free on a disk after a data object is written, because a node
// may use the same disk. On a disk of 1 GiB or more, this is 256 MiB above the level at which a node refuses
// uploads (see blobs/store.cc). A node refuses other writes only when even less space is free.
std::uint64_t space_to_leave_free(std::uint64_t disk_bytes) {
  return std::min<std::uint64_t>(512U << 20U, disk_bytes / 2) +
         std::min<std::uint64_t>(2ULL << 30U, disk_bytes / 20);
}

// Adds to `message` a remedy for the error `code`, if that error is common with a backup folder.
std::unexpected<Error> error_with_remedy(int code, std::string message) {
  if (code == ENOSPC || code == EDQUOT) {
    return fail(ErrorKind::no_space, message + kNoSpaceRemedy);
  }
  if (code == EROFS) {
    message +=
        "; under systemd, add the folder to the service's ReadWritePaths= (systemctl edit parleyd), and in a "
        "container, mount a writable volume there";
  } else if (code == EACCES) {
    message +=
        "; the user that runs parleyd must own the backup folder, and be able to enter its parent folders";
  }
  return fail(std::move(message));
}

// Builds an error from errno, for the file operation that has just failed.
std::unexpected<Error> folder_error(std::string_view verb, const std::string& path) {
  const int code = errno;
  return error_with_remedy(code, base::file_error(verb, path).error());
}

Result<void> sync_parent_of(const std::filesystem::path& path) {
  const base::FileDescriptor parent(::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // Some network file systems cannot sync a folder, and report EINVAL.
  if (parent.fd() >= 0 && ::fsync(parent.fd()) != 0 && errno != EINVAL) {
    return folder_error("sync", path.parent_path());
  }
  return {};
}

// Creates the folder and its missing parents, and checks that this process may write to it.
Result<void> prepare_folder(const std::filesystem::path& folder) {
  if (::access(folder.c_str(), W_OK | X_OK) == 0) {
    return {};
  }
  if (errno != ENOENT || folder == folder.parent_path()) {
    return folder_error("write to", folder);
  }
  if (auto prepared = prepare_folder(folder.parent_path()); !prepared) {
    return prepared;
  }
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return folder_error("create", folder);
  }
  return sync_parent_of(folder);
}

}  // namespace

std::optional<std::filesystem::space_info> measure_disk(const std::filesystem::path& folder) {
  std::error_code error;
  const std::filesystem::space_info disk = std::filesystem::space(folder, error);
  // Some network file systems report a size of 0 instead of an error.
  return error || disk.capacity == 0 ? std::nullopt : std::optional(disk);
}

Result<void> FolderStore::put(const std::string& name, std::string_view bytes, const std::stop_token& stop) {
  if (stop.stop_requested()) {
    return interrupted();
  }
  const std::filesystem::path path = folder_ + "/" + name;
  if (auto prepared = prepare_folder(path.parent_path()); !prepared) {
    return prepared;
  }
  if (name.starts_with("data/")) {
    if (auto fits = check_free_space(path.parent_path(), bytes.size()); !fits) {
      return fits;
    }
  }
  errno = 0;  // AtomicFileWriter returns only a message, but leaves the failed system call's code in errno.
  auto file = base::AtomicFileWriter::create(path);
  if (!file) {
    return error_with_remedy(errno, file.error());
  }
  // A failure is ignored, because many network shares do not allow a change of owner.
  std::ignore = file->chown_to_folder_owner();
  auto written = file->write(bytes);
  written = written ? file->commit() : written;
  return written ? Result<void>() : error_with_remedy(errno, written.error());
}

Result<void> FolderStore::check_free_space(const std::filesystem::path& subfolder,
                                           std::size_t object_bytes) const {
  const auto disk = measure_(subfolder);
  if (!disk || disk->available >= space_to_leave_free(disk->capacity) + object_bytes) {
    return {};
  }
  return fail(ErrorKind::no_space,
              fmt::format("the backup does not fit into {}, because backups leave {} of its disk free{}",
                          folder_, base::format_size(space_to_leave_free(disk->capacity)), kNoSpaceRemedy));
}

Result<std::string> FolderStore::get(const std::string& name, const std::stop_token& stop) {
  if (stop.stop_requested()) {
    return interrupted();
  }
  const std::string path = folder_ + "/" + name;
  const base::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat status{};
  if (file.fd() < 0 || ::fstat(file.fd(), &status) != 0) {
    return errno == ENOENT ? fail(ErrorKind::missing, path + " is missing") : folder_error("read", path);
  }
  if (!S_ISREG(status.st_mode) || std::cmp_greater(status.st_size, kMaxObjectBytes)) {
    return fail(ErrorKind::damaged, path + " is damaged: it is too large or not a regular file");
  }
  // Drop the file from the page cache, so that a verification sees what the disk holds.
  ::posix_fadvise(file.fd(), 0, 0, POSIX_FADV_DONTNEED);
  std::string bytes(static_cast<std::size_t>(status.st_size), '\0');
  for (std::size_t filled = 0; filled < bytes.size();) {
    const ssize_t got = ::read(file.fd(), bytes.data() + filled, bytes.size() - filled);
    if (got > 0) {
      filled += static_cast<std::size_t>(got);
    } else if (got == 0) {
      bytes.resize(filled);
    } else if (errno == EIO) {
      return fail(ErrorKind::damaged, base::file_error("read", path).error());
    } else if (errno != EINTR) {
      return folder_error("read", path);
    }
  }
  // Drop the file from the page cache again, so that a large backup does not push the chat's state out of the
  // cache.
  ::posix_fadvise(file.fd(), 0, 0, POSIX_FADV_DONTNEED);
  return bytes;
}

Result<void> FolderStore::remove(const std::string& name, const std::stop_token& stop) {
  if (stop.stop_requested()) {
    return interrupted();
  }
  const std::string path = folder_ + "/" + name;
  if (::unlink(path.c_str()) != 0) {
    return errno == ENOENT ? Result<void>() : folder_error("delete", path);
  }
  // Without the sync, a crash could bring back a deleted manifest whose data has been deleted too.
  return sync_parent_of(path);
}

Result<void> FolderStore::list(const std::string& prefix, const ObjectVisitor& visit,
                               const std::stop_token& stop) {
  return list_subfolder(prefix.substr(0, prefix.rfind('/') + 1), prefix, visit, stop);
}

Result<void> FolderStore::list_subfolder(const std::string& subfolder, const std::string& prefix,
                                         const ObjectVisitor& visit, const std::stop_token& stop) const {
  const std::string path = folder_ + "/" + subfolder;
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(::opendir(path.c_str()), &::closedir);
  if (!entries) {
    return errno == ENOENT ? Result<void>() : folder_error("list", path);
  }
  while (!stop.stop_requested()) {
    errno = 0;
    const dirent* const entry = ::readdir(entries.get());
    if (entry == nullptr) {
      return errno == 0 ? Result<void>() : folder_error("list", path);
    }
    const std::string name = subfolder + entry->d_name;
    if (entry->d_name[0] == '.' || !name.starts_with(prefix)) {
      continue;
    }
    struct stat status{};
    if (::fstatat(::dirfd(entries.get()), entry->d_name, &status, 0) != 0) {
      if (errno == ENOENT) {
        continue;
      }
      return folder_error("list", path);
    }
    if (auto visited = S_ISDIR(status.st_mode) ? list_subfolder(name + "/", prefix, visit, stop)
                                               : visit({name, static_cast<std::uint64_t>(status.st_size)});
        !visited) {
      return visited;
    }
  }
  return interrupted();
}

}  // namespace parley::backup_repository
