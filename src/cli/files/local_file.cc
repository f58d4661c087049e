#include "cli/files/local_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include "base/limits.h"
#include "base/os/atomic_file.h"
#include "base/text/format_size.h"
#include "cli/process/exit_code.h"

namespace parley::cli {
namespace {

std::unexpected<base::Error> local_trouble(std::string_view verb, const std::string& path) {
  return std::unexpected(usage_error(base::file_trouble(verb, path).error()));
}

// Copies `from` to an unlinked temporary file. Stops early once the copy is larger than `max_bytes`.
base::Result<LocalFile> spooled(const LocalFile& from, std::uint64_t max_bytes) {
  const char* const named = std::getenv("TMPDIR");
  const std::string folder = named != nullptr && *named != '\0' ? named : "/var/tmp";
  std::string draft = folder + "/parley-XXXXXX";
  LocalFile copy{from.path, base::Descriptor(::mkostemp(draft.data(), O_CLOEXEC))};
  if (copy.descriptor.number() < 0 || ::unlink(draft.c_str()) != 0) {
    return local_trouble("keep a copy in", folder);
  }
  std::string buffer(base::kChunkBytes, '\0');
  for (ssize_t got = 1; got > 0 && copy.size_bytes <= max_bytes;
       copy.size_bytes += static_cast<std::uint64_t>(got)) {
    got = ::read(from.descriptor.number(), buffer.data(), buffer.size());
    if (got < 0) {
      return local_trouble("read", from.path);
    }
    errno = ENOSPC;  // A short write does not set errno, so report it as a full disk.
    if (::write(copy.descriptor.number(), buffer.data(), static_cast<std::size_t>(got)) != got) {
      return local_trouble("keep a copy in", folder);
    }
  }
  return copy;
}

}  // namespace

base::Result<LocalFile> LocalFile::open(const std::string& path, std::uint64_t max_bytes) {
  const bool is_input = path == "-";
  base::Result<LocalFile> file = LocalFile{
      is_input ? "stdin" : path,
      base::Descriptor(is_input ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC))};
  struct stat about{};
  if (file->descriptor.number() < 0 || ::fstat(file->descriptor.number(), &about) != 0) {
    return local_trouble("read", file->path);
  }
  if (S_ISDIR(about.st_mode)) {
    return std::unexpected(usage_error(path + " is a folder; pack it first, or name the files in it"));
  }
  file->size_bytes = static_cast<std::uint64_t>(about.st_size);
  // Files in /proc report a size of zero although they have content.
  if (is_input || !S_ISREG(about.st_mode) || about.st_size == 0) {
    file = spooled(*file, max_bytes);
  }
  if (file && file->size_bytes > max_bytes) {
    auto error = base::refused(
        base::Code::failed_precondition, "FILE_TOO_LARGE",
        file->path + " is larger than " + base::size_words(max_bytes) + ", which is the limit here");
    error.limit = std::to_string(max_bytes);
    return std::unexpected(error);
  }
  return file;
}

base::Result<std::string> LocalFile::read(std::uint64_t offset_bytes, std::size_t wanted_bytes) const {
  std::string bytes(wanted_bytes, '\0');
  const ssize_t got =
      ::pread(descriptor.number(), bytes.data(), wanted_bytes, static_cast<off_t>(offset_bytes));
  if (got != std::ssize(bytes)) {
    return got < 0 ? local_trouble("read", path)
                   : std::unexpected(usage_error(path + " became shorter while it was sent"));
  }
  return bytes;
}

std::string LocalFile::picture_type() const {
  struct Signature {
    std::size_t at;
    std::string_view bytes;
    const char* type;
  };
  constexpr Signature kSignatures[] = {{0, "\x89PNG", "image/png"},
                                       {0, "\xff\xd8\xff", "image/jpeg"},
                                       {0, "GIF8", "image/gif"},
                                       {8, "WEBPVP8", "image/webp"},
                                       {4, "ftypavif", "image/avif"}};
  const auto* const found = std::ranges::find_if(kSignatures, [this](const Signature& signature) {
    return read(signature.at, signature.bytes.size()).value_or("") == signature.bytes;
  });
  return found == std::end(kSignatures) ? "" : found->type;
}

std::string harmless_name(std::string name) {
  std::ranges::replace(name, '/', '_');
  if (name.starts_with('.') || name.starts_with('-')) {
    name.front() = '_';
  }
  return name;
}

}  // namespace parley::cli
