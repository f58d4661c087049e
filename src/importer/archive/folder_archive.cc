#include "importer/archive/folder_archive.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "base/os/file_descriptor.h"

namespace parley::importer {
namespace {

std::unexpected<std::string> last_read_error() {
  return std::unexpected("cannot read the file: " + std::generic_category().message(errno));
}

Result<ByteReader> open_local_file(const std::string& path) {
  base::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.fd() < 0) {
    return last_read_error();
  }
  return ByteReader([file = std::move(file)](std::span<char> buffer) -> Result<std::size_t> {
    const ssize_t count = ::read(file.fd(), buffer.data(), buffer.size());
    if (count < 0) {
      return last_read_error();
    }
    return static_cast<std::size_t>(count);
  });
}

}  // namespace

Status add_file(Archive& archive, const std::filesystem::path& file, const std::string& name) {
  std::error_code error;
  const std::uint64_t size_bytes = std::filesystem::file_size(file, error);
  if (error) {
    return std::unexpected(fmt::format("cannot read {}: {}", name, error.message()));
  }
  return archive.add(name, {size_bytes, [path = file.string()] { return open_local_file(path); }});
}

Status add_file_or_folder(Archive& archive, const std::filesystem::path& path, const std::string& name) {
  std::error_code ignored;  // If the path cannot be examined, add_file() reports why.
  const std::filesystem::file_status status = std::filesystem::symlink_status(path, ignored);
  if (std::filesystem::is_symlink(status)) {
    return std::unexpected(fmt::format(
        "{} is a symbolic link, which could lead outside the export; remove it or replace it with a copy",
        name));
  }
  return std::filesystem::is_directory(status) ? add_folder(archive, path, name + "/")
                                               : add_file(archive, path, name);
}

Status add_folder(Archive& archive, const std::filesystem::path& folder, const std::string& prefix) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (Status added = add_file_or_folder(archive, at->path(), prefix + at->path().filename().string());
        !added) {
      return added;
    }
  }
  if (error) {
    return std::unexpected(fmt::format("cannot list the folder {}: {}", folder.string(), error.message()));
  }
  return {};
}

}  // namespace parley::importer
