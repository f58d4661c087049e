// WalWriteBuffer combines the writes of one commit to SQLite's WAL. SQLite writes each frame with two system
// calls, one for its header and one for its page, and those calls cost more than copying the bytes.
//
// When SQLite writes the header of a commit's last frame, the buffer is flushed. That frame's page is then
// written directly to the file. So before readers can see a commit, all its frames are in the file, and any
// write error has been returned to SQLite. Private to src/chat. Not thread-safe.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace parley::chat {

// Sizes from the section "The WAL File Format" of SQLite's documentation.
inline constexpr std::size_t kWalHeaderBytes = 32;
inline constexpr std::size_t kFrameHeaderBytes = 24;

// The methods return a SQLite result code. After an error, the buffer is empty.
class WalWriteBuffer {
 public:
  // Writes `bytes` at offset `at` of `file`, or buffers them. Use this only while SQLite is committing. The
  // method flushes the buffer when it receives the header of the commit's last WAL frame. Outside a commit no
  // such frame follows, so bytes could stay in the buffer.
  [[nodiscard]] int write(sqlite3_file& file, std::size_t at, std::string_view bytes);
  // Writes the buffered bytes to `file`. Call this before reading from `file`, and before writing to `file`
  // without going through write().
  [[nodiscard]] int flush(sqlite3_file& file);

 private:
  std::string bytes_;
  std::size_t offset_bytes_ = 0;  // The offset in the file at which `bytes_` belongs.
};

}  // namespace parley::chat
