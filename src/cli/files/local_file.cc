#include "cli/files/local_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "base/limits.h"
#include "base/os/atomic_file.h"
#include "base/os/unnamed_file.h"
#include "base/text/format_size.h"
#include "cli/process/exit_code.h"

namespace parley::cli {
namespace {

std::unexpected<base::Error> local_file_error(std::string_view verb, const std::string& path) {
  return std::unexpected(usage_error(base::file_error(verb, path).error()));
}

// Copies `from` to an unlinked temporary file. Stops early once the copy is larger than `max_bytes`.
base::Result<LocalFile> spool_to_temp_file(const LocalFile& from, std::uint64_t max_bytes) {
  const char* const tmpdir = std::getenv("TMPDIR");
  const std::string folder = tmpdir != nullptr && *tmpdir != '\0' ? tmpdir : "/var/tmp";
  auto file = base::create_unnamed_file(folder);
  if (!file) {
    return std::unexpected(
        usage_error("cannot create a temporary copy in " + folder + ": " + file.error().message()));
  }
  LocalFile copy{from.path, *std::move(file)};
  std::string buffer(base::kChunkBytes, '\0');
  for (ssize_t read_bytes = 1; read_bytes > 0 && copy.size_bytes <= max_bytes;
       copy.size_bytes += static_cast<std::uint64_t>(read_bytes)) {
    read_bytes = ::read(from.descriptor.fd(), buffer.data(), buffer.size());
    if (read_bytes < 0) {
      return local_file_error("read", from.path);
    }
    errno = ENOSPC;  // A short write does not set errno, so report it as a full disk.
    if (::write(copy.descriptor.fd(), buffer.data(), static_cast<std::size_t>(read_bytes)) != read_bytes) {
      return local_file_error("write a temporary copy in", folder);
    }
  }
  return copy;
}

}  // namespace

base::Result<LocalFile> LocalFile::open(const std::string& path, std::uint64_t max_bytes) {
  const bool is_stdin = path == "-";
  base::Result<LocalFile> file = LocalFile{
      is_stdin ? "stdin" : path,
      base::FileDescriptor(is_stdin ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC))};
  struct stat file_status{};
  if (file->descriptor.fd() < 0 || ::fstat(file->descriptor.fd(), &file_status) != 0) {
    return local_file_error("read", file->path);
  }
  if (S_ISDIR(file_status.st_mode)) {
    return std::unexpected(
        usage_error(path + " is a folder; send an archive of it, or specify the files in it"));
  }
  file->size_bytes = static_cast<std::uint64_t>(file_status.st_size);
  // Read the input into a temporary file if its size is not known in advance. A reported size of zero is
  // treated as unknown, because files in /proc report zero although they have content.
  if (is_stdin || !S_ISREG(file_status.st_mode) || file_status.st_size == 0) {
    file = spool_to_temp_file(*file, max_bytes);
  }
  if (file && file->size_bytes > max_bytes) {
    auto error = base::refused(
        base::Code::failed_precondition, "FILE_TOO_LARGE",
        file->path + " is larger than " + base::format_size(max_bytes) + ", which is the size limit");
    error.limit = std::to_string(max_bytes);
    return std::unexpected(error);
  }
  return file;
}

base::Result<std::string> LocalFile::read(std::uint64_t offset_bytes, std::size_t length_bytes) const {
  std::string bytes(length_bytes, '\0');
  const ssize_t read_bytes =
      ::pread(descriptor.fd(), bytes.data(), length_bytes, static_cast<off_t>(offset_bytes));
  if (read_bytes != std::ssize(bytes)) {
    return read_bytes < 0 ? local_file_error("read", path)
                          : std::unexpected(usage_error(path + " became shorter during the upload"));
  }
  return bytes;
}

std::string LocalFile::image_media_type() const {
  struct Signature {
    std::size_t offset;
    std::string_view bytes;
    const char* type;
  };
  constexpr Signature kSignatures[] = {{0, "\x89PNG", "image/png"},
                                       {0, "\xff\xd8\xff", "image/jpeg"},
                                       {0, "GIF8", "image/gif"},
                                       {8, "WEBPVP8", "image/webp"},
                                       {4, "ftypavif", "image/avif"}};
  const auto* const found = std::ranges::find_if(kSignatures, [this](const Signature& signature) {
    return read(signature.offset, signature.bytes.size()).value_or("") == signature.bytes;
  });
  return found == std::end(kSignatures) ? "" : found->type;
}

std::string sanitize_file_name(std::string name) {
  std::ranges::replace(name, '/', '_');
  if (name.starts_with('.') || name.starts_with('-')) {
    name.front() = '_';
  }
  return name;
}

}  // namespace parley::cli
