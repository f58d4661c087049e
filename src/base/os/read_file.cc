#include "base/os/read_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/os/file_descriptor.h"
#include "base/text/normalize_text.h"

namespace parley::base {
namespace {

std::unexpected<ReadFailure> read_failure_from_errno() {
  const bool is_absent = errno == ENOENT || errno == ENOTDIR;
  return std::unexpected(
      ReadFailure{.kind = is_absent ? ReadFailure::Kind::not_found : ReadFailure::Kind::other,
                  .error = {errno, std::generic_category()}});
}

}  // namespace

std::expected<std::string, ReadFailure> read_regular_file(const std::string& path, std::size_t max_bytes) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) {
    return read_failure_from_errno();
  }
  if (!S_ISREG(status.st_mode)) {
    return std::unexpected(ReadFailure{.kind = S_ISDIR(status.st_mode) ? ReadFailure::Kind::is_folder
                                                                       : ReadFailure::Kind::not_regular});
  }
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.fd() < 0) {
    return read_failure_from_errno();
  }
  std::string bytes;
  std::array<char, 16'384> buffer{};
  while (bytes.size() <= max_bytes) {
    const ssize_t read_bytes = ::read(file.fd(), buffer.data(), buffer.size());
    if (read_bytes == 0) {
      return bytes;
    }
    if (read_bytes > 0) {
      bytes.append(buffer.data(), static_cast<std::size_t>(read_bytes));
    } else if (errno != EINTR) {
      return read_failure_from_errno();
    }
  }
  return std::unexpected(ReadFailure{.kind = ReadFailure::Kind::too_large});
}

std::expected<std::string, std::string> read_text_file(const std::string& path) {
  constexpr std::size_t kMaxTextBytes = 1024UL * 1024;
  const auto bytes = read_regular_file(path, kMaxTextBytes);
  if (bytes) {
    return normalize_text(*bytes);
  }
  switch (bytes.error().kind) {
    case ReadFailure::Kind::is_folder:
      return std::unexpected(path + " is a folder; specify a file");
    case ReadFailure::Kind::not_regular:
      return std::unexpected(path + " is not a file");
    case ReadFailure::Kind::too_large:
      return std::unexpected(path + " is larger than 1 MiB");
    default:
      return std::unexpected("cannot read " + path + ": " + bytes.error().error.message());
  }
}

}  // namespace parley::base
