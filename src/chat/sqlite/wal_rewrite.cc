#include "chat/sqlite/wal_rewrite.h"

#include <sqlite3.h>

#include <algorithm>
#include <cstddef>

#include "chat/sqlite/vfs_file.h"

namespace parley::chat {
namespace {

constexpr std::size_t kChunkBytes = 1 << 20;

void throw_if_failed(int code, const std::string& operation, const std::string& path) {
  if (code != SQLITE_OK) {
    throw StateException{{.what = "cannot " + operation + " " + path + ": " + sqlite3_errstr(code),
                          .is_disk_full = (code & 0xff) == SQLITE_FULL}};
  }
}

}  // namespace

void rewrite_wal(const StateOptions& options) {
  sqlite3_vfs* const vfs = sqlite3_vfs_find(options.vfs.empty() ? nullptr : options.vfs.c_str());
  const std::string path = options.path + "-wal";
  if (vfs == nullptr || !VfsFile::exists(*vfs, path)) {
    return;
  }
  // Fail here if the WAL cannot be opened. SQLite's own attempt might succeed a moment later, and SQLite
  // would then use a WAL that was not rewritten and may not be durable.
  const auto file = VfsFile::open(*vfs, path);
  throw_if_failed(file ? SQLITE_OK : SQLITE_CANTOPEN, "open", path);
  const std::size_t size_bytes = file->size_bytes();
  for (std::size_t at = 0; at < size_bytes; at += kChunkBytes) {
    const std::string chunk = file->read(at, kChunkBytes);
    throw_if_failed(chunk.size() == std::min(size_bytes - at, kChunkBytes) ? SQLITE_OK : SQLITE_IOERR_READ,
                    "read", path);
    throw_if_failed(file->write(at, chunk), "write", path);
  }
  throw_if_failed(file->sync(), "sync", path);
}

}  // namespace parley::chat
