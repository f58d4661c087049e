#include "chat/sqlite/sqlite.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/hex.h"
#include "base/os/file_descriptor.h"
#include "chat/sqlite/checksum_vfs.h"
#include "chat/sqlite/wal_rewrite.h"

namespace parley::chat {
namespace {

// How long a connection waits for a lock. A short time is enough, because a reader has to wait only while
// another connection is opening the file.
constexpr int kBusyTimeout_ms = 1'000;
// Turns off SQLite's mutexes, which would add 4% to the cost of sending a chat message. This is safe because
// no connection is used by two threads at once.
constexpr int kNoMutex = SQLITE_OPEN_NOMUTEX;

[[noreturn]] void throw_errno(const std::string& operation, const std::string& path) {
  const int error = errno;
  throw StateException{{.what = operation + " " + path + ": " + std::strerror(error),
                        .is_disk_full = error == ENOSPC || error == EDQUOT}};
}

// Creates the file with mode 0600, or changes an existing file to that mode. SQLite gives the -wal and -shm
// files the same mode. An existing file must not be opened here, because closing the descriptor would release
// the POSIX locks that this process's other connections hold on the file.
void create_owner_only(const std::string& path) {
  const base::FileDescriptor created(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (created.fd() < 0 && (errno != EEXIST || ::chmod(path.c_str(), 0600) != 0)) {
    throw_errno("cannot create", path);
  }
}

const std::string& effective_vfs_name(const StateOptions& options) {
  return options.disk ? options.disk->vfs_name() : options.vfs;
}

sqlite3_vfs* find_vfs(const StateOptions& options) {
  return sqlite3_vfs_find(options.vfs.empty() ? nullptr : options.vfs.c_str());
}

bool exists(const std::string& path, const StateOptions& options) {
  sqlite3_vfs* const vfs = find_vfs(options);
  int is_present = 0;
  return vfs != nullptr &&
         (vfs->xAccess(vfs, path.c_str(), SQLITE_ACCESS_EXISTS, &is_present) != SQLITE_OK || is_present != 0);
}

void configure(SQLite::Database& db) {
  db.exec("PRAGMA cache_size = -32768");
  db.exec("PRAGMA temp_store = MEMORY");
  db.exec("PRAGMA trusted_schema = OFF");
  db.exec("PRAGMA cell_size_check = ON");
  sqlite3_extended_result_codes(db.getHandle(), 1);
}

void disable_automatic_checkpoints(SQLite::Database& db) {
  db.exec("PRAGMA synchronous = NORMAL");
  db.exec("PRAGMA wal_autocheckpoint = 0");
  // Closing a connection must not start a checkpoint either.
  sqlite3_db_config(db.getHandle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
}

}  // namespace

void disable_sqlite_memory_statistics() { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

void throw_damaged(std::string description) {
  throw StateException{{.what = "damaged state: " + std::move(description), .is_damaged = true}};
}

SqliteFailure to_failure(const SQLite::Exception& exception) {
  const int extended = exception.getExtendedErrorCode();
  const int code = exception.getErrorCode() & 0xff;
  SqliteFailure failure;
  failure.error.what = extended == SQLITE_IOERR_DATA ? "a page of the state file does not match its checksum"
                                                     : exception.what();
  failure.error.is_disk_full = code == SQLITE_FULL;
  failure.error.is_damaged = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || extended == SQLITE_IOERR_DATA;
  failure.sync_failed = extended == SQLITE_IOERR_FSYNC || extended == SQLITE_IOERR_DIR_FSYNC;
  return failure;
}

std::unique_ptr<SQLite::Database> open_for_writing(const StateOptions& options) {
  if (options.vfs.empty()) {  // With a custom VFS, the path may not be a real file.
    create_owner_only(options.path);
  }
  rewrite_wal(options);
  auto db = std::make_unique<SQLite::Database>(options.path,
                                               kNoMutex | SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE,
                                               kBusyTimeout_ms, effective_vfs_name(options));
  configure(*db);
  db->exec("PRAGMA secure_delete = ON");  // Overwrites deleted rows. This is also Debian's default.
  const std::string mode = db->execAndGet("PRAGMA journal_mode = WAL").getString();
  if (mode != "wal") {
    throw StateException{
        {.what = "cannot enable SQLite's WAL on this file system; the journal mode is " + mode}};
  }
  // If a sync of the state file has failed, SQLite may count frames of its WAL as checkpointed although their
  // pages never reached that file on disk. Make SQLite reread its WAL, so that the next checkpoint copies all
  // frames again. This must happen before the first query.
  if (options.disk) {
    options.disk->reset_wal_index(sqlite3_db_filename(db->getHandle(), nullptr));
  }
  disable_automatic_checkpoints(*db);
  return db;
}

std::unique_ptr<SQLite::Database> open_for_checkpoint(const StateOptions& options) {
  auto db = std::make_unique<SQLite::Database>(options.path, kNoMutex | SQLite::OPEN_READWRITE,
                                               kBusyTimeout_ms, effective_vfs_name(options));
  sqlite3_extended_result_codes(db->getHandle(), 1);
  disable_automatic_checkpoints(*db);
  return db;
}

std::unique_ptr<SQLite::Database> open_for_reading(const StateOptions& options) {
  auto db = std::make_unique<SQLite::Database>(options.path, kNoMutex | SQLite::OPEN_READONLY,
                                               kBusyTimeout_ms, effective_vfs_name(options));
  configure(*db);
  db->exec("PRAGMA cache_size = -8192");  // Small, because every commit invalidates the cache.
  db->exec("PRAGMA query_only = ON");
  return db;
}

std::unique_ptr<SQLite::Database> open_immutable(const StateOptions& options) {
  if (exists(options.path + "-wal", options)) {
    throw StateException{
        {.what = options.path + " has a -wal file, so it is in use or was not closed cleanly"}};
  }
  std::string uri = "file:";
  for (const char c : options.path) {
    if (c == '%' || c == '?' || c == '#') {
      uri += "%" + base::to_hex({&c, 1});
    } else {
      uri += c;
    }
  }
  auto db = std::make_unique<SQLite::Database>(uri + "?immutable=1",
                                               kNoMutex | SQLite::OPEN_READONLY | SQLite::OPEN_URI,
                                               kBusyTimeout_ms, options.vfs);
  configure(*db);
  return db;
}

std::unique_ptr<SQLite::Database> create_copy_destination(const StateOptions& options) {
  if (options.vfs.empty()) {
    const base::FileDescriptor created(
        ::open(options.path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (created.fd() < 0) {
      throw_errno("cannot create", options.path);
    }
  } else if (exists(options.path, options)) {
    throw StateException{{.what = "cannot create " + options.path + ": the file already exists"}};
  }
  auto db = std::make_unique<SQLite::Database>(
      options.path, kNoMutex | SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, kBusyTimeout_ms, options.vfs);
  db->exec("PRAGMA cache_size = -1024");  // Small, because most pages are written only once.
  db->exec("PRAGMA journal_mode = OFF");
  db->exec("PRAGMA synchronous = OFF");
  return db;
}

std::unique_ptr<SQLite::Database> open_exclusive(const std::string& path) {
  if (path.empty()) {
    return std::make_unique<SQLite::Database>(":memory:", kNoMutex | SQLite::OPEN_READWRITE);
  }
  create_owner_only(path);
  auto db = std::make_unique<SQLite::Database>(path, kNoMutex | SQLite::OPEN_READWRITE);
  db->exec("PRAGMA locking_mode = EXCLUSIVE");
  configure(*db);
  db->exec("PRAGMA cache_size = -4096; PRAGMA synchronous = NORMAL; PRAGMA journal_mode = WAL");
  return db;
}

void remove_file(const StateOptions& options) {
  if (sqlite3_vfs* const vfs = find_vfs(options); vfs != nullptr) {
    (void)vfs->xDelete(vfs, options.path.c_str(), 0);
  }
}

}  // namespace parley::chat
