#include "chat/sqlite/wal_write_buffer.h"

#include <cstdint>

#include "base/little_endian.h"

namespace parley::chat {
namespace {

// The size of 31 frames with pages of 4 KiB. SQLite's default VFS expects writes of less than 128 KiB.
constexpr std::size_t kMaxWalWriteBytes = 31 * (kFrameHeaderBytes + 4096);
// This field of a frame's header is zero, except in the last frame of a commit.
constexpr std::size_t kFrameCommitFieldOffset = 4;

int write_to_file(sqlite3_file& file, std::size_t at, std::string_view bytes) {
  return file.pMethods->xWrite(&file, bytes.data(), static_cast<int>(bytes.size()),
                               static_cast<sqlite3_int64>(at));
}

}  // namespace

int WalWriteBuffer::write(sqlite3_file& file, std::size_t at, std::string_view bytes) {
  if (at != offset_bytes_ + bytes_.size() || bytes_.size() + bytes.size() > kMaxWalWriteBytes) {
    if (const int code = flush(file); code != SQLITE_OK) {
      return code;
    }
  }
  const bool is_frame_header = bytes.size() == kFrameHeaderBytes;
  if (bytes_.empty()) {
    // If the buffer is empty, anything but a frame header goes directly to the file. This matters for the
    // last frame of a commit. SQLite writes that frame's header first, which flushes the buffer, and then
    // writes the frame's page. If the page were buffered, no later write of the commit would flush it.
    if (!is_frame_header) {
      return write_to_file(file, at, bytes);
    }
    offset_bytes_ = at;
  }
  bytes_.append(bytes);
  const bool ends_commit =
      is_frame_header && base::read_le<std::uint32_t>(bytes, kFrameCommitFieldOffset) != 0;
  return ends_commit ? flush(file) : SQLITE_OK;
}

int WalWriteBuffer::flush(sqlite3_file& file) {
  const int code = bytes_.empty() ? SQLITE_OK : write_to_file(file, offset_bytes_, bytes_);
  bytes_.clear();
  return code;
}

}  // namespace parley::chat
