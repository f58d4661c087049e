// Writes a file from the page cache to the disk in small parts, because one large write would delay the syncs
// of the Raft log on the same disk. The caller must still sync the file. Private to src/chat. Thread-safe.
#pragma once

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <stop_token>

#include "base/os/file_descriptor.h"

namespace parley::chat {

inline constexpr ::off_t kWriteBackPartBytes = ::off_t{512} * 1024;

// Writes the bytes from offset `begin` to offset `end` to the disk, in parts of kWriteBackPartBytes, and
// blocks until they are written. If `stop` is triggered, the function returns after the current part.
//
// Returns the errno of a failed write, or zero. The kernel might not report that failure again to a later
// sync, so the caller must handle it. Other errors, such as a kernel without sync_file_range(), are ignored.
[[nodiscard]] inline int write_back_in_parts(const base::FileDescriptor& file, ::off_t begin, ::off_t end,
                                             const std::stop_token& stop = {}) {
  constexpr unsigned kWriteAndWait =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  for (::off_t at = begin; at < end; at += kWriteBackPartBytes) {
    if (::sync_file_range(file.fd(), at, std::min(kWriteBackPartBytes, end - at), kWriteAndWait) != 0) {
      return errno == EIO || errno == ENOSPC || errno == EDQUOT ? errno : 0;
    }
    if (stop.stop_requested()) {
      break;
    }
  }
  return 0;
}

}  // namespace parley::chat
