// Writes part of a file from the page cache to the disk. The Raft log is on the same disk as the state, and
// its syncs wait behind any large write. Large files are therefore written back in small parts. This alone
// does not make the data durable. Private to src/chat. Thread-safe.
#pragma once

#include <fcntl.h>

#include <cerrno>

namespace parley::chat {

inline constexpr ::off_t kWriteBackPartBytes = ::off_t{512} * 1024;

// Calls sync_file_range(), and returns the errno of a failed write, or zero. The kernel may not report that
// failure again to a later sync, so the caller must handle it. Other errors, such as a kernel without this
// system call, are ignored.
[[nodiscard]] inline int write_back(int fd, ::off_t offset_bytes, ::off_t size_bytes, unsigned flags) {
  const int error = ::sync_file_range(fd, offset_bytes, size_bytes, flags) == 0 ? 0 : errno;
  return error == EIO || error == ENOSPC || error == EDQUOT ? error : 0;
}

}  // namespace parley::chat
