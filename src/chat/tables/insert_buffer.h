// InsertBuffer holds a table's new rows in memory, so that one INSERT statement can write many of them.
//
// If a result could depend on the buffered rows, the table's own class either flushes the buffer first or
// searches the buffer in memory. The state machine flushes the buffer before each commit. SQL in other
// classes, such as ErasureTable, does not see the buffered rows. Private to src/chat. Used only on the thread
// that uses the table.
#pragma once

#include <algorithm>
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

  void add(Row row) { rows_.push_back(std::move(row)); }
  [[nodiscard]] std::span<const Row> rows() const { return rows_; }
  [[nodiscard]] bool is_full() const { return rows_.size() >= kMaxBufferedRows; }
  // The amount that the buffered rows will add to the state hash when they are flushed.
  [[nodiscard]] std::uint64_t hash() const {
    std::uint64_t sum = 0;
    for (const Row& row : rows_) {
      sum += hint_for(row).hash_delta;
    }
    return sum;
  }

  // Changes the order in which flush() inserts the rows.
  void sort(auto key_of_row) { std::ranges::sort(rows_, {}, key_of_row); }
  void flush() {
    for (std::size_t at = 0; at < rows_.size();) {
      const std::size_t count = rows_.size() - at >= kRowsPerInsert ? kRowsPerInsert : 1;
      StatementRun run(count == 1 ? insert_one_ : insert_many_);
      row_hints_.clear();
      for (const Row& row : rows().subspan(at, count)) {
        std::apply([&run](const auto&... values) { run.bind_next(values...); }, row.columns());
        row_hints_.push_back(hint_for(row));
      }
      execute_with_hints(run, hints_, {.table = table_, .rows = row_hints_});
      at += count;
    }
    discard();
  }
  // Discards the buffered rows without writing them. Call it after a rollback.
  void discard() { rows_.clear(); }

 private:
  static constexpr std::size_t kRowsPerInsert = 32;

  [[nodiscard]] RowHint hint_for(const Row& row) const {
    const auto hash_columns = [this](const auto&... values) { return hash_of_row(table_, values...); };
    RowHint hint{.hash_delta = std::apply(hash_columns, row.columns())};
    if constexpr (requires { row.location; }) {
      hint.new_message = row.location;
    }
    return hint;
  }

  // With OR FAIL, SQLite does not undo a partly executed INSERT, and so needs no statement journal. That is
  // safe because any error rolls back the whole transaction.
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
  std::vector<RowHint> row_hints_;  // For the rows of the running INSERT.
};

}  // namespace parley::chat
