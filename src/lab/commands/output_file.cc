#include "lab/commands/output_file.h"

#include <filesystem>
#include <system_error>

#include "base/os/atomic_file.h"

namespace parley::lab {

std::expected<void, std::string> write_output_file(const std::string& path, std::string_view contents) {
  // Refuse to replace anything but a regular file. The new file is renamed into place, which would destroy a
  // device, a pipe or a link such as /dev/stdout.
  std::error_code ignored;
  const auto existing = std::filesystem::symlink_status(path, ignored);
  if (std::filesystem::exists(existing) && !std::filesystem::is_regular_file(existing)) {
    return std::unexpected("cannot write " + path + ": it exists, and is not a regular file");
  }
  constexpr mode_t kReadableByAll = 0644;
  auto file = base::AtomicFileWriter::create(path, kReadableByAll);
  if (!file) {
    return std::unexpected(file.error());
  }
  const auto written = file->write(contents);
  return written ? file->commit() : written;
}

}  // namespace parley::lab
