// Tells whether a folder is on one of this machine's own disks. It reads only the table of mounts, because
// touching a folder on an unreachable file server can block for minutes.
#pragma once

#include <string>
#include <string_view>

namespace parley::operations {

// Returns true if `mount_table` shows that `folder` is on a local file system. Returns false for the known
// network file systems, for a type that may be remote (FUSE, autofs), and if the table cannot be read.
// `folder` must be an absolute path. Symbolic links are not followed. Thread-safe.
[[nodiscard]] bool is_on_local_disk(std::string_view folder,
                                    const std::string& mount_table = "/proc/self/mounts");

}  // namespace parley::operations
