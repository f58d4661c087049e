#include "wal/direct_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

namespace parley::wal {
// Reopens the file through its descriptor rather than its path, because the file may have been renamed.
std::optional<DirectWriter> DirectWriter::open(const base::FileDescriptor& file) {
  const std::string path = "/proc/self/fd/" + std::to_string(file.fd());
  base::FileDescriptor descriptor(::open(path.c_str(), O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC));
  return descriptor.fd() < 0 ? std::nullopt : std::optional(DirectWriter(std::move(descriptor)));
}

int DirectWriter::write(const base::FileDescriptor& file, std::uint64_t offset_bytes,
                        std::string_view bytes) {
  while (!bytes.empty()) {
    const std::uint64_t at = offset_bytes / kBlockBytes * kBlockBytes;
    const std::size_t head_bytes = offset_bytes - at;
    if (const int error = load_first_block(file, at, head_bytes); error != 0) {
      return error;
    }
    const std::size_t part_bytes = std::min(bytes.size(), kBlocks * kBlockBytes - head_bytes);
    const std::size_t end = head_bytes + part_bytes;
    const std::size_t size_bytes = (end + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
    std::memcpy(buffer() + head_bytes, bytes.data(), part_bytes);
    std::memset(buffer() + end, 0, size_bytes - end);
    if (const int error = write_buffer(at, size_bytes); error != 0) {
      return error;
    }
    last_block_ = size_bytes - kBlockBytes;
    cached_block_offset_ = at + last_block_;
    offset_bytes += part_bytes;
    bytes.remove_prefix(part_bytes);
  }
  return 0;
}

// Direct I/O writes whole blocks, so a write that starts inside a block must write the block's earlier bytes
// again. This function puts those bytes, the first `head_bytes` of the block at offset `at`, at the start of
// the buffer. If the previous write ended in the same block, the buffer still holds them. Otherwise they are
// read from the file. In either case this function clears `cached_block_offset_`, because the buffer may no
// longer match the file if the coming write fails. write() sets that field again after a success.
int DirectWriter::load_first_block(const base::FileDescriptor& file, std::uint64_t at,
                                   std::size_t head_bytes) {
  const bool is_cached = std::exchange(cached_block_offset_, std::nullopt) == at;
  if (head_bytes == 0) {
    return 0;
  }
  if (is_cached) {
    std::memmove(buffer(), buffer() + last_block_, head_bytes);
    return 0;
  }
  ::ssize_t got = 0;
  do {
    got = ::pread(file.fd(), buffer(), head_bytes, static_cast<::off_t>(at));
  } while (got < 0 && errno == EINTR);
  if (got < 0) {
    return errno;
  }
  return static_cast<std::size_t>(got) == head_bytes ? 0 : EIO;
}

int DirectWriter::write_buffer(std::uint64_t at, std::size_t size_bytes) {
  std::size_t done = 0;
  while (done < size_bytes) {
    const ::ssize_t written =
        ::pwrite(descriptor_.fd(), buffer() + done, size_bytes - done, static_cast<::off_t>(at + done));
    if (written < 0) {
      if (errno == EINTR) {
        continue;
      }
      return errno;
    }
    // After a short write, continue at a block boundary, as O_DIRECT requires.
    done += static_cast<std::size_t>(written) / kBlockBytes * kBlockBytes;
    if (written == 0) {
      return EIO;
    }
  }
  return 0;
}

}  // namespace parley::wal
