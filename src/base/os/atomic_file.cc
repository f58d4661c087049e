#include "base/os/atomic_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>

#include "base/text/normalize_text.h"

namespace parley::base {
namespace {

constexpr std::size_t kLongNameBytes = 240;  // A longer file name has no space for the temporary suffix.

std::string parent_folder(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}

}  // namespace

std::unexpected<std::string> file_error(std::string_view verb, const std::string& path) {
  const std::string reason = std::generic_category().message(errno);
  return std::unexpected("cannot " + std::string(verb) + " " + path + ": " + reason);
}

std::expected<std::string, std::string> read_text_file(const std::string& path) {
  constexpr off_t kMaxTextBytes = 1024 * 1024;
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat file_status{};
  if (file.fd() < 0 || ::fstat(file.fd(), &file_status) != 0) {
    return file_error("read", path);
  }
  if (!S_ISREG(file_status.st_mode)) {
    return std::unexpected(
        path + (S_ISDIR(file_status.st_mode) ? " is a folder; name the file in it" : " is not a file"));
  }
  if (file_status.st_size > kMaxTextBytes) {
    return std::unexpected(path + " is larger than 1 MiB");
  }
  std::string bytes(static_cast<std::size_t>(file_status.st_size), '\0');
  const ssize_t read_bytes = ::read(file.fd(), bytes.data(), bytes.size());
  if (read_bytes < 0) {
    return file_error("read", path);
  }
  bytes.resize(static_cast<std::size_t>(read_bytes));
  return normalize_text(bytes);
}

std::expected<AtomicFileWriter, std::string> AtomicFileWriter::create(std::string path, mode_t mode) {
  if (struct stat file_status{}; ::stat(path.c_str(), &file_status) == 0 && !S_ISREG(file_status.st_mode)) {
    return std::unexpected(
        path + (S_ISDIR(file_status.st_mode) ? " is a folder; name a file in it" : " is not a file"));
  }
  const bool is_long = path.size() - (path.rfind('/') + 1) > kLongNameBytes;
  std::string temporary_path = (is_long ? parent_folder(path) + "/" : path) + ".part-XXXXXX";
  FileDescriptor file(::mkostemp(temporary_path.data(), O_CLOEXEC));
  if (file.fd() < 0) {
    return file_error("write", path);
  }
  // Failure is ignored, because some file systems (on USB sticks, for example) have no modes.
  ::fchmod(file.fd(), mode);
  return AtomicFileWriter(std::move(path), std::move(temporary_path), std::move(file));
}

AtomicFileWriter::~AtomicFileWriter() {
  if (file_.fd() >= 0) {
    ::unlink(temporary_path_.c_str());
  }
}

std::expected<void, std::string> AtomicFileWriter::chown_to_folder_owner() {
  struct stat folder{};
  if (::geteuid() == 0 && (::stat(parent_folder(path_).c_str(), &folder) != 0 ||
                           ::fchown(file_.fd(), folder.st_uid, folder.st_gid) != 0)) {
    return file_error("give away", path_);
  }
  return {};
}

std::expected<void, std::string> AtomicFileWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file_.fd(), bytes.data(), bytes.size());
    if (written >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno != EINTR) {
      return file_error("write", path_);
    }
  }
  return {};
}

std::expected<void, std::string> AtomicFileWriter::commit_if_absent() {
  return commit_with_flags(RENAME_NOREPLACE);
}

std::expected<void, std::string> AtomicFileWriter::commit_with_flags(unsigned rename_flags) {
  const auto try_rename = [this](unsigned flags) {
    return ::renameat2(AT_FDCWD, temporary_path_.c_str(), AT_FDCWD, path_.c_str(), flags) == 0;
  };
  // NFS rejects rename flags with EINVAL. In that case, fall back to a plain rename.
  if (::fsync(file_.fd()) != 0 || (!try_rename(rename_flags) && (errno != EINVAL || !try_rename(0)))) {
    return file_error("write", path_);
  }
  file_ = FileDescriptor(-1);
  const FileDescriptor folder(::open(parent_folder(path_).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.fd() >= 0 && ::fsync(folder.fd()) != 0 && errno != EINVAL) {
    return file_error("sync the folder of", path_);
  }
  return {};
}

}  // namespace parley::base
