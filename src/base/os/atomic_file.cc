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

std::string folder_around(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}

}  // namespace

std::unexpected<std::string> file_trouble(std::string_view verb, const std::string& path) {
  const std::string why = std::generic_category().message(errno);
  return std::unexpected("cannot " + std::string(verb) + " " + path + ": " + why);
}

std::expected<std::string, std::string> read_text_file(const std::string& path) {
  constexpr off_t kMaxTextBytes = 1024 * 1024;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat about{};
  if (file.number() < 0 || ::fstat(file.number(), &about) != 0) {
    return file_trouble("read", path);
  }
  if (!S_ISREG(about.st_mode)) {
    return std::unexpected(path +
                           (S_ISDIR(about.st_mode) ? " is a folder; name the file in it" : " is not a file"));
  }
  if (about.st_size > kMaxTextBytes) {
    return std::unexpected(path + " is larger than 1 MiB");
  }
  std::string bytes(static_cast<std::size_t>(about.st_size), '\0');
  const ssize_t got = ::read(file.number(), bytes.data(), bytes.size());
  if (got < 0) {
    return file_trouble("read", path);
  }
  bytes.resize(static_cast<std::size_t>(got));
  return plain_text(bytes);
}

std::expected<NewFile, std::string> NewFile::begin(std::string path, mode_t mode) {
  if (struct stat about{}; ::stat(path.c_str(), &about) == 0 && !S_ISREG(about.st_mode)) {
    return std::unexpected(path +
                           (S_ISDIR(about.st_mode) ? " is a folder; name a file in it" : " is not a file"));
  }
  const bool is_long = path.size() - (path.rfind('/') + 1) > kLongNameBytes;
  std::string draft = (is_long ? folder_around(path) + "/" : path) + ".part-XXXXXX";
  Descriptor file(::mkostemp(draft.data(), O_CLOEXEC));
  if (file.number() < 0) {
    return file_trouble("write", path);
  }
  // Failure is ignored, because some file systems (on USB sticks, for example) have no modes.
  ::fchmod(file.number(), mode);
  return NewFile(std::move(path), std::move(draft), std::move(file));
}

NewFile::~NewFile() {
  if (file_.number() >= 0) {
    ::unlink(draft_.c_str());
  }
}

std::expected<void, std::string> NewFile::give_to_folder_owner() {
  struct stat folder{};
  if (::geteuid() == 0 && (::stat(folder_around(path_).c_str(), &folder) != 0 ||
                           ::fchown(file_.number(), folder.st_uid, folder.st_gid) != 0)) {
    return file_trouble("give away", path_);
  }
  return {};
}

std::expected<void, std::string> NewFile::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file_.number(), bytes.data(), bytes.size());
    if (written >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno != EINTR) {
      return file_trouble("write", path_);
    }
  }
  return {};
}

std::expected<void, std::string> NewFile::keep_if_new() { return keep_as(RENAME_NOREPLACE); }

std::expected<void, std::string> NewFile::keep_as(unsigned rename_flags) {
  const auto renamed = [this](unsigned flags) {
    return ::renameat2(AT_FDCWD, draft_.c_str(), AT_FDCWD, path_.c_str(), flags) == 0;
  };
  // NFS rejects rename flags with EINVAL. In that case, fall back to a plain rename.
  if (::fsync(file_.number()) != 0 || (!renamed(rename_flags) && (errno != EINVAL || !renamed(0)))) {
    return file_trouble("write", path_);
  }
  file_ = Descriptor(-1);
  const Descriptor folder(::open(folder_around(path_).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.number() >= 0 && ::fsync(folder.number()) != 0 && errno != EINVAL) {
    return file_trouble("sync the folder of", path_);
  }
  return {};
}

}  // namespace parley::base
