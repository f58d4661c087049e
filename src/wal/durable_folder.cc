// Implements make_durable_folder(), which is declared in wal/file_system.h.
#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>

#include "wal/file_system.h"

namespace parley::wal {
namespace {

std::string parent_folder(std::string_view folder) {
  while (folder.size() > 1 && folder.ends_with('/')) {
    folder.remove_suffix(1);
  }
  const std::size_t slash = folder.find_last_of('/');
  if (slash == std::string_view::npos) {
    return ".";
  }
  return std::string(slash == 0 ? "/" : folder.substr(0, slash));
}

bool is_sync_impossible(const DiskError& error) {
  constexpr std::array kIgnoredErrors = {EACCES, EPERM, EROFS, EINVAL, ENOTSUP, ENOSYS};
  return std::ranges::find(kIgnoredErrors, error.errno_value) != kIgnoredErrors.end();
}

}  // namespace

DiskResult<void> make_durable_folder(FileSystem& files, const std::string& path) {
  if (auto created = files.make_folder(path); !created) {
    return created;
  }
  auto synced = files.sync_folder(parent_folder(path));
  if (!synced && is_sync_impossible(synced.error())) {
    return {};
  }
  return synced;
}

}  // namespace parley::wal
