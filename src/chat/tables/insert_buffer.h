// InsertBuffer holds a table's new rows in memory, so that one INSERT statement can write many of them.
//
// The buffering is invisible to callers: the table flushes the buffer before any statement whose result could
// depend on the buffered rows, and the state machine flushes it before each commit. Private to src/chat. Used
// only on the thread that uses the table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "chat/sqlite/sqlite.h"
#include "chat/tables/row_hash.h"

namespace parley::chat {

// The buffer is flushed when it has this many rows. That takes about a millisecond, and a larger flush would
// delay the responses to the following commands for longer.
inline constexpr std::size_t kMaxBufferedRows = 256;

// `Row::columns()` must return a tuple of the values of all columns, in the table's column order.
template <class Row>
class InsertBuffer {
 public:
  InsertBuffer(SQLite::Database& db, RowHashHints& hints, ReplicatedTable table, std::string_view name)
      : hints_(hints),
        table_(table),
        insert_one_(db, insert_sql(name, 1)),
        insert_many_(db, insert_sql(name, kRowsPerInsert)) {}

  void add(Row row) {
    hashes_.push_back(
        std::apply([this](const auto&... values) { return hash_of_row(table_, values...); }, row.columns()));
    hash_ += hashes_.back();
    rows_.push_back(std::move(row));
  }
  [[nodiscard]] std::span<const Row> rows() const { return rows_; }
  [[nodiscard]] bool is_full() const { return rows_.size() >= kMaxBufferedRows; }
  // The amount that the buffered rows will add to the state hash when they are flushed.
  [[nodiscard]] std::uint64_t hash() const { return hash_; }

  void flush() {
    for (std::size_t at = 0; at < rows_.size();) {
      const std::size_t count = rows_.size() - at >= kRowsPerInsert ? kRowsPerInsert : 1;
      StatementRun run(count == 1 ? insert_one_ : insert_many_);
      for (const Row& row : rows().subspan(at, count)) {
        std::apply([&run](const auto&... values) { run.bind_next(values...); }, row.columns());
      }
      execute_with_hints(run, hints_, {.table = table_, .deltas = std::span(hashes_).subspan(at, count)});
      at += count;
    }
    discard();
  }
  // Discards the buffered rows without writing them. Call it after a rollback.
  void discard() {
    rows_.clear();
    hashes_.clear();
    hash_ = 0;
  }

 private:
  static constexpr std::size_t kRowsPerInsert = 32;

  // With OR FAIL, SQLite needs no statement journal to undo a partly executed INSERT. That is safe because
  // any error rolls back the whole transaction.
  [[nodiscard]] static std::string insert_sql(std::string_view name, std::size_t rows) {
    std::string row = "(?";
    for (std::size_t i = 1; i < std::tuple_size_v<decltype(std::declval<Row>().columns())>; ++i) {
      row += ", ?";
    }
    std::string sql = "INSERT OR FAIL INTO " + std::string(name) + " VALUES ";
    for (std::size_t i = 1; i <= rows; ++i) {
      sql += row + (i < rows ? "), " : ")");
    }
    return sql;
  }

  RowHashHints& hints_;
  const ReplicatedTable table_;
  PreparedStatement insert_one_;
  PreparedStatement insert_many_;
  std::vector<Row> rows_;
  std::vector<std::uint64_t> hashes_;  // One for each element of rows_.
  std::uint64_t hash_ = 0;
};

}  // namespace parley::chat
