#include "chat/sqlite/wal_rewrite.h"

#include <sqlite3.h>

#include <algorithm>
#include <cstddef>

#include "chat/sqlite/vfs_file.h"

namespace parley::chat {
namespace {

constexpr std::size_t kChunkBytes = 1 << 20;

void require(int code, const std::string& what, const std::string& path) {
  if (code != SQLITE_OK) {
    throw StateFailure{{.what = "cannot " + what + " " + path + ": " + sqlite3_errstr(code),
                        .is_disk_full = (code & 0xff) == SQLITE_FULL}};
  }
}

}  // namespace

void write_wal_again(const StateOptions& options) {
  sqlite3_vfs* const vfs = sqlite3_vfs_find(options.vfs.empty() ? nullptr : options.vfs.c_str());
  const std::string path = options.path + "-wal";
  const auto file = vfs == nullptr ? nullptr : VfsFile::open(*vfs, path);
  if (!file) {
    return;  // Either there is no WAL, or SQLite will report why it cannot be opened.
  }
  const std::size_t size_bytes = file->size_bytes();
  for (std::size_t at = 0; at < size_bytes; at += kChunkBytes) {
    const std::string chunk = file->read(at, kChunkBytes);
    require(chunk.size() == std::min(size_bytes - at, kChunkBytes) ? SQLITE_OK : SQLITE_IOERR_READ, "read",
            path);
    require(file->write(at, chunk), "write", path);
  }
  require(file->sync(), "sync", path);
}

}  // namespace parley::chat
