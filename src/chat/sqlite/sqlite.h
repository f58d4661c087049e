// Thin helpers around SQLiteCpp for opening connections and running statements. Private to src/chat.
//
// Inside src/chat, errors are exceptions. The public classes catch them and return a StateError or a
// base::Error. A connection and its statements may be used by only one thread at a time.
#pragma once

#include <SQLiteCpp/Column.h>
#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/strong_id.h"
#include "chat/model/state_types.h"

namespace parley::chat {

// Thrown for failures that SQLite does not report itself, such as inconsistent rows or a failed system call.
struct StateException {
  StateError error;
};
[[noreturn]] void throw_damaged(std::string description);

// A StateError that also records whether a sync failed. After a failed sync, written data may be missing from
// the disk although reads still return it from the page cache. To make that data durable, the file must be
// reopened with open_for_writing(), which writes SQLite's WAL to the disk again and syncs it.
struct SqliteFailure {
  StateError error;
  bool sync_failed = false;
};
[[nodiscard]] SqliteFailure to_failure(const SQLite::Exception& exception);

// Opens the only connection that changes rows, in WAL mode with synchronous=NORMAL and without automatic
// checkpoints. Creates the file if it is missing, and sets its mode to 0600.
[[nodiscard]] std::unique_ptr<SQLite::Database> open_for_writing(const StateOptions& options);
[[nodiscard]] std::unique_ptr<SQLite::Database> open_for_reading(const StateOptions& options);
// Opens a second read-write connection. It must be used for nothing but checkpoints, and only while the
// connection from open_for_writing() stays open.
[[nodiscard]] std::unique_ptr<SQLite::Database> open_for_checkpoint(const StateOptions& options);
// Opens, read-only, a complete file that no other connection has open. Takes no lock and creates no auxiliary
// file. Throws if the file has a WAL.
[[nodiscard]] std::unique_ptr<SQLite::Database> open_immutable(const StateOptions& options);
// Creates the destination file of a copy. A copy that a crash interrupts is useless anyway, so it needs no
// protection against crashes. The connection therefore has no journal and never syncs. Throws if the file
// already exists.
[[nodiscard]] std::unique_ptr<SQLite::Database> create_copy_destination(const StateOptions& options);
// Opens a database other than the state, such as the search index, with an exclusive lock. Its only auxiliary
// file is its WAL. An empty path opens an in-memory database.
[[nodiscard]] std::unique_ptr<SQLite::Database> open_exclusive(const std::string& path);
// Deletes the file `options.path`, ignoring all errors.
void remove_file(const StateOptions& options);

// An SQL statement that is compiled on first use and then reused.
class PreparedStatement {
 public:
  PreparedStatement(SQLite::Database& db, std::string sql) : db_(db), sql_(std::move(sql)) {}
  [[nodiscard]] SQLite::Statement& get() {
    if (!statement_) {
      statement_.emplace(db_, sql_);
    }
    return *statement_;
  }

 private:
  SQLite::Database& db_;
  std::string sql_;
  std::optional<SQLite::Statement> statement_;
};

// Marks bytes that are to be bound as an SQL BLOB.
struct SqlBlob {
  std::string_view bytes;
};
template <class Array>
[[nodiscard]] SqlBlob to_sql_blob(const Array& array) {
  return {{reinterpret_cast<const char*>(array.data()), array.size()}};
}

// One execution of a prepared statement. The destructor resets the statement, so that no cursor stays open.
// Bound strings and blobs are not copied, so they must outlive this object.
class StatementRun {
 public:
  template <class... Values>
  explicit StatementRun(PreparedStatement& prepared, const Values&... values) : statement_(prepared.get()) {
    bind_next(values...);
  }
  StatementRun(const StatementRun&) = delete;
  StatementRun& operator=(const StatementRun&) = delete;
  ~StatementRun() { statement_.tryReset(); }

  template <class... Values>
  void bind_next(const Values&... values) {
    (bind(++bound_count_, values), ...);
  }
  // Advances to the next result row. Returns false if there is none.
  [[nodiscard]] bool step() { return statement_.executeStep(); }
  // Runs a statement that returns no rows.
  void execute() { statement_.exec(); }
  [[nodiscard]] int changes() const { return statement_.getChanges(); }

  [[nodiscard]] std::int64_t integer(int column) const { return statement_.getColumn(column).getInt64(); }
  [[nodiscard]] std::uint64_t unsigned_integer(int column) const {
    return static_cast<std::uint64_t>(statement_.getColumn(column).getInt64());
  }
  template <class Id>
  [[nodiscard]] Id id(int column) const {
    return Id(static_cast<typename Id::rep>(statement_.getColumn(column).getInt64()));
  }
  [[nodiscard]] std::string text(int column) const { return statement_.getColumn(column).getString(); }
  // Reads a blob into a fixed-size array. Throws if the sizes differ, which means that the state is damaged.
  template <class Array>
  [[nodiscard]] Array array(int column) const {
    const auto value = statement_.getColumn(column);
    Array out{};
    if (value.getBytes() != static_cast<int>(out.size())) {
      throw_damaged("a column has an unexpected size of " + std::to_string(value.getBytes()) + " bytes");
    }
    const auto* from = static_cast<const char*>(value.getBlob());
    std::copy_n(from, out.size(), reinterpret_cast<char*>(out.data()));
    return out;
  }

 private:
  void bind(int index, std::int64_t value) { statement_.bind(index, value); }
  void bind(int index, int value) { statement_.bind(index, value); }
  void bind(int index, std::uint64_t value) { statement_.bind(index, static_cast<std::int64_t>(value)); }
  template <class Tag, class Rep>
  void bind(int index, base::StrongId<Tag, Rep> id) {
    statement_.bind(index, static_cast<std::int64_t>(id.value()));
  }
  void bind(int index, std::uint32_t value) { statement_.bind(index, value); }
  template <class Enum>
    requires std::is_enum_v<Enum>
  void bind(int index, Enum value) {
    statement_.bind(index, static_cast<int>(value));
  }
  void bind(int index, const std::string& text) { statement_.bindNoCopy(index, text); }
  void bind(int index, SqlBlob blob) {
    const char* data = blob.bytes.empty() ? "" : blob.bytes.data();  // Null would bind SQL NULL.
    statement_.bindNoCopy(index, static_cast<const void*>(data), static_cast<int>(blob.bytes.size()));
  }

  SQLite::Statement& statement_;
  int bound_count_ = 0;
};

}  // namespace parley::chat
