// ChecksumVfs is a SQLite VFS that wraps another VFS and keeps a checksum of every page of the state and of
// SQLite's WAL. Without it, SQLite would return a wrong row, or no row, after a bit flip on the disk. Reading
// a page that does not match its checksum fails with SQLITE_IOERR_DATA and marks the state as damaged.
//
// The database's checksums are stored in a separate file, such as "state.db-sums". A changed page stays in
// SQLite's WAL until SQLite restarts the WAL. Before each restart, a checkpoint copies all frames to the
// database and updates the checksum file. A stored checksum can therefore be outdated only for a page that is
// still in the WAL. The VFS discards the checksums of those pages when it loads the checksum file. If the
// checksum file is missing or too old for the current WAL, each page's checksum is recorded when the page is
// first read.
//
// After begin_clearing(), the VFS also clears the unallocated space of the pages that a checkpoint writes to
// the database, because that space can hold copies of deleted rows (chat/sqlite/unallocated_space.h).
//
// Thread-safe. The object must outlive every connection that uses it.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>

struct sqlite3;

namespace parley::chat {

class ChecksumVfs {
 public:
  // `vfs_name` is the name of the VFS to wrap. An empty name selects SQLite's default VFS.
  explicit ChecksumVfs(const std::string& vfs_name);
  ChecksumVfs(const ChecksumVfs&) = delete;
  ChecksumVfs& operator=(const ChecksumVfs&) = delete;
  ~ChecksumVfs();

  // The name under which this VFS is registered with SQLite.
  [[nodiscard]] const std::string& vfs_name() const;

  // Starts verifying the pages of the open database at `path`. Pass false for `are_checksums_current` if a
  // release without checksums may have written to the file. The stored checksums are then discarded.
  void begin_checking(const std::string& path, bool are_checksums_current);
  // From now on, the VFS zeroes the unallocated space in each page that a checkpoint writes to the open
  // database at `path`, because that space can hold copies of deleted rows. The database must not use
  // auto_vacuum, and must have fewer than kMaxClearablePages pages (chat/sqlite/unallocated_space.h).
  void begin_clearing(const std::string& path);
  // Zeroes the unallocated space in up to `count` pages that are already in the database file, starting with
  // page `first` (counted from 0). `writer` must use a ChecksumVfs, and no checkpoint may run during the
  // call. Returns whether further pages follow, or a SQLite error code.
  [[nodiscard]] static std::expected<bool, int> clear_stored_pages(sqlite3& writer, std::size_t first,
                                                                   std::size_t count);
  // Makes SQLite reread its WAL, so that the next checkpoint copies all frames to the database again. After a
  // failed sync, frames that SQLite counts as checkpointed may be missing from the disk. The database at
  // `path` must be open, and no connection may be writing to it.
  void reset_wal_index(const std::string& path);
  // The writer passes true just before it runs COMMIT, and false afterwards. In between, the VFS combines the
  // writes to SQLite's WAL (chat/sqlite/wal_write_buffer.h).
  void set_committing(const std::string& path, bool is_committing);
  // Whether any connection has read a page of this database that did not match its checksum.
  [[nodiscard]] bool is_damaged(const std::string& path) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
