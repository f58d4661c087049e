#include "base/os/atomic_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>

namespace parley::base {
namespace {

constexpr std::size_t kLongNameBytes = 240;  // A longer name may not fit with the temporary suffix.

std::string parent_folder(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}

// Renames `from` to `to` unless `to` exists. Returns false and sets errno on failure.
bool rename_if_absent(const char* from, const char* to) {
  if (::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) {
    return true;
  }
  if (errno != EINVAL) {
    return false;
  }
  // EINVAL means that the file system does not support RENAME_NOREPLACE (NFS, for example). Use link()
  // instead, which also fails if `to` exists.
  if (::link(from, to) == 0) {
    ::unlink(from);
    return true;
  }
  if (errno == EEXIST) {
    return false;
  }
  // link() failed too, probably because the file system has no hard links. Create an empty file under the new
  // name, which fails if the name exists, and then replace that file.
  if (FileDescriptor(::open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)).fd() < 0) {
    return false;
  }
  if (::rename(from, to) == 0) {
    return true;
  }
  const int rename_error = errno;
  ::unlink(to);
  errno = rename_error;
  return false;
}

}  // namespace

std::unexpected<std::string> file_error(std::string_view verb, const std::string& path) {
  const std::string reason = std::generic_category().message(errno);
  return std::unexpected("cannot " + std::string(verb) + " " + path + ": " + reason);
}

std::expected<AtomicFileWriter, std::string> AtomicFileWriter::create(std::string path, mode_t mode) {
  if (struct stat file_status{}; ::stat(path.c_str(), &file_status) == 0 && !S_ISREG(file_status.st_mode)) {
    return std::unexpected(
        path + (S_ISDIR(file_status.st_mode) ? " is a folder; specify a file" : " is not a file"));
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
    return file_error("change the owner of", path_);
  }
  return {};
}

std::expected<void, std::string> AtomicFileWriter::reserve(std::size_t size_bytes) {
  has_padding_ = true;
  if (auto padded = write(std::string(size_bytes, '\n')); !padded) {
    return padded;
  }
  // Sync the file, because some file systems allocate the space only then.
  if (::fsync(file_.fd()) != 0 || ::lseek(file_.fd(), 0, SEEK_SET) != 0) {
    return file_error("write", path_);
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

std::expected<void, std::string> AtomicFileWriter::publish(IfExists if_exists) {
  const auto move_into_place = [&] {
    return if_exists == IfExists::replace ? ::rename(temporary_path_.c_str(), path_.c_str()) == 0
                                          : rename_if_absent(temporary_path_.c_str(), path_.c_str());
  };
  if (has_padding_ && ::ftruncate(file_.fd(), ::lseek(file_.fd(), 0, SEEK_CUR)) != 0) {
    return file_error("write", path_);
  }
  if (::fsync(file_.fd()) != 0 || !move_into_place()) {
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
