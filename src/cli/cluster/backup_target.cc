#include "cli/cluster/backup_target.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

namespace parley::cli {
namespace {

bool is_same_as_standard_output(const struct stat& file) {
  struct stat output{};
  return ::fstat(STDOUT_FILENO, &output) == 0 && output.st_dev == file.st_dev && output.st_ino == file.st_ino;
}

}  // namespace

std::expected<BackupTarget, std::string> BackupTarget::open(const std::string& path) {
  BackupTarget target;
  target.path_ = path == "-" ? "standard output" : path;
  struct stat file_status{};
  const bool exists = path != "-" && ::stat(path.c_str(), &file_status) == 0;
  const bool names_descriptor =
      path == "/dev/stdout" || path.starts_with("/dev/fd/") || path.starts_with("/proc/self/fd/");
  if (path != "-" && !names_descriptor && !S_ISFIFO(file_status.st_mode) && !S_ISCHR(file_status.st_mode)) {
    // Never overwrite a file. An operator who meant to check a backup but forgot --verify would lose it.
    if (exists && S_ISREG(file_status.st_mode)) {
      return std::unexpected(
          path +
          " already exists and was not overwritten; choose a new file, or check this one with --verify");
    }
    return target;
  }
  target.is_standard_output_ = path == "-" || (exists && is_same_as_standard_output(file_status));
  target.stream_ = base::FileDescriptor(
      target.is_standard_output_ ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                                 : ::open(path.c_str(), O_WRONLY | O_APPEND | O_NOCTTY | O_CLOEXEC));
  if (!target.is_stream()) {
    return base::file_error("write", target.path_);
  }
  if (::isatty(target.stream_.fd()) == 1) {
    return std::unexpected(
        target.path_ + " is a terminal, but a backup is binary data; redirect the output or specify a file");
  }
  std::signal(SIGPIPE, SIG_IGN);  // Report a reader that exits early as a write error.
  return target;
}

std::expected<void, std::string> BackupTarget::begin() {
  if (is_stream()) {
    return {};
  }
  auto file = base::AtomicFileWriter::create(path_);
  if (!file) {
    return std::unexpected(file.error());
  }
  file_.emplace(*std::move(file));
  return {};
}

std::expected<void, std::string> BackupTarget::write(std::string_view bytes) {
  if (file_) {
    return file_->write(bytes);
  }
  while (!bytes.empty()) {
    if (const ssize_t written = ::write(stream_.fd(), bytes.data(), bytes.size()); written >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {  // The parent process passed a non-blocking pipe.
      pollfd writable{.fd = stream_.fd(), .events = POLLOUT, .revents = 0};
      ::poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      return base::file_error("write", path_);
    }
  }
  return {};
}

std::expected<void, std::string> BackupTarget::finish() {
  if (file_) {
    return file_->commit_if_absent();  // Another backup may have taken the name since open() checked it.
  }
  // Sync the stream, because it may be redirected to a file. Ignore EINVAL, which fsync() returns for a pipe
  // or a socket.
  if (::fsync(stream_.fd()) != 0 && errno != EINVAL) {
    return base::file_error("write", path_);
  }
  return {};
}

}  // namespace parley::cli
