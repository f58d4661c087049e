#include "chat/sqlite/sqlite.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/hex.h"
#include "chat/sqlite/checksum_vfs.h"
#include "chat/sqlite/wal_rewrite.h"

namespace parley::chat {
namespace {

// A reader has to wait for a lock only while another connection is opening the file.
constexpr int kBusyTimeout_ms = 1'000;
// No connection is used by two threads at once, and SQLite's mutexes would add 4% to the cost of a send.
constexpr int kOneThread = SQLITE_OPEN_NOMUTEX;

class FileDescriptor {
 public:
  explicit FileDescriptor(int fd) : fd_(fd) {}
  FileDescriptor(const FileDescriptor&) = delete;
  FileDescriptor& operator=(const FileDescriptor&) = delete;
  ~FileDescriptor() {
    if (fd_ >= 0) {
      ::close(fd_);
    }
  }
  [[nodiscard]] int get() const { return fd_; }

 private:
  int fd_;
};

[[noreturn]] void throw_errno(const std::string& what, const std::string& path) {
  const int error = errno;
  throw StateFailure{{.what = what + " " + path + ": " + std::strerror(error),
                      .is_disk_full = error == ENOSPC || error == EDQUOT}};
}

// Creates the file with mode 0600, or changes an existing file to that mode. SQLite gives the -wal and -shm
// files the same mode. An existing file must not be opened here, because closing the descriptor would release
// the POSIX locks that this process's other connections hold on the file.
void make_private(const std::string& path) {
  const FileDescriptor made(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (made.get() < 0 && (errno != EEXIST || ::chmod(path.c_str(), 0600) != 0)) {
    throw_errno("cannot make", path);
  }
}

const std::string& checked_vfs(const StateOptions& options) {
  return options.disk ? options.disk->vfs() : options.vfs;
}

sqlite3_vfs* vfs_of(const StateOptions& options) {
  return sqlite3_vfs_find(options.vfs.empty() ? nullptr : options.vfs.c_str());
}

bool exists(const std::string& path, const StateOptions& options) {
  sqlite3_vfs* const vfs = vfs_of(options);
  int there = 0;
  return vfs != nullptr &&
         (vfs->xAccess(vfs, path.c_str(), SQLITE_ACCESS_EXISTS, &there) != SQLITE_OK || there != 0);
}

void configure(SQLite::Database& db) {
  db.exec("PRAGMA cache_size = -32768");
  db.exec("PRAGMA temp_store = MEMORY");
  db.exec("PRAGMA trusted_schema = OFF");
  db.exec("PRAGMA cell_size_check = ON");
  sqlite3_extended_result_codes(db.getHandle(), 1);
}

void choose_checkpoints(SQLite::Database& db) {
  db.exec("PRAGMA synchronous = NORMAL");
  db.exec("PRAGMA wal_autocheckpoint = 0");
  // Closing a connection must not start a checkpoint either.
  sqlite3_db_config(db.getHandle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
}

}  // namespace

void stop_counting_sqlite_memory() { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

void throw_damaged(std::string what) {
  throw StateFailure{{.what = "damaged state: " + std::move(what), .is_damaged = true}};
}

Failure describe(const SQLite::Exception& thrown) {
  const int extended = thrown.getExtendedErrorCode();
  const int code = thrown.getErrorCode() & 0xff;
  Failure failure;
  failure.error.what =
      extended == SQLITE_IOERR_DATA ? "a page of the state is not what was written there" : thrown.what();
  failure.error.is_disk_full = code == SQLITE_FULL;
  failure.error.is_damaged = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || extended == SQLITE_IOERR_DATA;
  failure.sync_failed = extended == SQLITE_IOERR_FSYNC || extended == SQLITE_IOERR_DIR_FSYNC;
  return failure;
}

std::unique_ptr<SQLite::Database> open_for_writing(const StateOptions& options) {
  if (options.vfs.empty()) {  // With a custom VFS, the path may not be a real file.
    make_private(options.path);
  }
  write_wal_again(options);
  auto db = std::make_unique<SQLite::Database>(options.path,
                                               kOneThread | SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE,
                                               kBusyTimeout_ms, checked_vfs(options));
  configure(*db);
  const std::string mode = db->execAndGet("PRAGMA journal_mode = WAL").getString();
  if (mode != "wal") {
    throw StateFailure{{.what = "SQLite cannot use a WAL here, but " + mode}};
  }
  if (options.disk) {  // Must happen before the first query.
    options.disk->forget_moved(sqlite3_db_filename(db->getHandle(), nullptr));
  }
  choose_checkpoints(*db);
  return db;
}

std::unique_ptr<SQLite::Database> open_beside_writer(const StateOptions& options) {
  auto db = std::make_unique<SQLite::Database>(options.path, kOneThread | SQLite::OPEN_READWRITE,
                                               kBusyTimeout_ms, checked_vfs(options));
  sqlite3_extended_result_codes(db->getHandle(), 1);
  choose_checkpoints(*db);
  return db;
}

std::unique_ptr<SQLite::Database> open_for_reading(const StateOptions& options) {
  auto db = std::make_unique<SQLite::Database>(options.path, kOneThread | SQLite::OPEN_READONLY,
                                               kBusyTimeout_ms, checked_vfs(options));
  configure(*db);
  db->exec("PRAGMA cache_size = -8192");  // Small, because every commit invalidates the cache.
  db->exec("PRAGMA query_only = ON");
  return db;
}

std::unique_ptr<SQLite::Database> open_unchanging(const StateOptions& options) {
  if (exists(options.path + "-wal", options)) {
    throw StateFailure{{.what = options.path + " is in use, or was not closed: it has a WAL"}};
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
                                               kOneThread | SQLite::OPEN_READONLY | SQLite::OPEN_URI,
                                               kBusyTimeout_ms, options.vfs);
  configure(*db);
  return db;
}

std::unique_ptr<SQLite::Database> open_new_for_copy(const StateOptions& options) {
  if (options.vfs.empty()) {
    const FileDescriptor made(::open(options.path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (made.get() < 0) {
      throw_errno("cannot make", options.path);
    }
  } else if (exists(options.path, options)) {
    throw StateFailure{{.what = "cannot make " + options.path + ": it is there already"}};
  }
  auto db = std::make_unique<SQLite::Database>(
      options.path, kOneThread | SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, kBusyTimeout_ms, options.vfs);
  db->exec("PRAGMA cache_size = -1024");  // Small, because most pages are written only once.
  db->exec("PRAGMA journal_mode = OFF");
  db->exec("PRAGMA synchronous = OFF");
  return db;
}

std::unique_ptr<SQLite::Database> open_for_one(const std::string& path) {
  if (path.empty()) {
    return std::make_unique<SQLite::Database>(":memory:", kOneThread | SQLite::OPEN_READWRITE);
  }
  make_private(path);
  auto db = std::make_unique<SQLite::Database>(path, kOneThread | SQLite::OPEN_READWRITE);
  db->exec("PRAGMA locking_mode = EXCLUSIVE");
  configure(*db);
  db->exec("PRAGMA cache_size = -4096; PRAGMA synchronous = NORMAL; PRAGMA journal_mode = WAL");
  return db;
}

void remove_file(const StateOptions& options) {
  if (sqlite3_vfs* const vfs = vfs_of(options); vfs != nullptr) {
    (void)vfs->xDelete(vfs, options.path.c_str(), 0);
  }
}

}  // namespace parley::chat
