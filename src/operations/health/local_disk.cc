#include "operations/health/local_disk.h"

#include <mntent.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>

namespace parley::operations {
namespace {

// A file system counts as remote if its type begins with one of these texts. The dot in "fuse." excludes
// "fuseblk", which is a local disk.
constexpr std::array<std::string_view, 11> kRemoteFileSystems = {
    "nfs", "cifs", "smb", "fuse.", "autofs", "ceph", "9p", "virtiofs", "afs", "lustre", "gfs"};

bool is_below_mount_point(std::string_view folder, std::string_view mount_point) {
  return folder.starts_with(mount_point) &&
         (mount_point == "/" || folder.size() == mount_point.size() || folder[mount_point.size()] == '/');
}

}  // namespace

bool is_on_local_disk(std::string_view folder, const std::string& mount_table) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> table(::setmntent(mount_table.c_str(), "re"),
                                                              ::endmntent);
  bool is_local = false;
  std::size_t longest_match = 0;
  ::mntent mount{};
  std::array<char, 8192> buffer{};
  while (table && ::getmntent_r(table.get(), &mount, buffer.data(), buffer.size()) != nullptr) {
    const std::string_view mount_point = mount.mnt_dir;
    const std::string_view type = mount.mnt_type;
    // The longest mount point that contains the folder decides. The comparison is >= because, of two mounts
    // at the same point, the later one hides the earlier one.
    if (mount_point.size() >= longest_match && is_below_mount_point(folder, mount_point)) {
      longest_match = mount_point.size();
      is_local = std::ranges::none_of(kRemoteFileSystems,
                                      [type](std::string_view remote) { return type.starts_with(remote); });
    }
  }
  return is_local;
}

}  // namespace parley::operations
