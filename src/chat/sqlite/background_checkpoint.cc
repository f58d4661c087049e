#include "chat/sqlite/background_checkpoint.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <system_error>

#include "base/os/file_descriptor.h"
#include "chat/sqlite/write_back.h"

namespace parley::chat {
namespace {

// Writes the file's dirty pages to the disk in small parts, and returns an errno or zero. Call this on
// SQLite's WAL before a checkpoint. Otherwise the checkpoint would flush that whole file in one sync, and
// stall the Raft log on the same disk. The caller must treat an error as a failed sync.
int flush_in_parts(const std::string& path) {
  const base::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct ::stat file_info{};
  if (file.fd() < 0 || ::fstat(file.fd(), &file_info) != 0) {
    return 0;  // SQLite will report the problem when it opens the file.
  }
  return write_back_in_parts(file, 0, file_info.st_size);
}

// Returns null if the file cannot be opened, which can happen while another state file is replacing it.
std::unique_ptr<SQLite::Database> try_open_for_checkpoint(const StateOptions& options) {
  try {
    return open_for_checkpoint(options);
  } catch (const SQLite::Exception& exception) {
    if (exception.getErrorCode() == SQLITE_CANTOPEN) {
      return nullptr;
    }
    throw;
  }
}

}  // namespace

CheckpointResult checkpoint_on_new_connection(const StateOptions& options) {
  CheckpointResult result;
  try {
    // With a custom VFS, the path may not be a real file.
    if (const int error = options.vfs.empty() ? flush_in_parts(options.path + "-wal") : 0; error != 0) {
      result.failure = SqliteFailure{
          .error = {.what = "cannot write SQLite's WAL: " + std::generic_category().message(error),
                    .is_disk_full = error == ENOSPC || error == EDQUOT},
          .sync_failed = true};
      return result;
    }
    const auto db = try_open_for_checkpoint(options);
    if (!db) {
      return result;
    }
    const int code = sqlite3_wal_checkpoint_v2(db->getHandle(), nullptr, SQLITE_CHECKPOINT_PASSIVE, nullptr,
                                               &result.frames);
    result.frames = std::max(0, result.frames);
    if (code != SQLITE_OK && (code & 0xff) != SQLITE_BUSY) {
      throw SQLite::Exception(db->getHandle(), code);
    }
  } catch (const SQLite::Exception& exception) {
    result.failure = to_failure(exception);
  }
  return result;
}

}  // namespace parley::chat
