// Private to chat: new rows of a table that wait in memory, and reach SQLite together, many in a statement.
// Nobody can tell: the table has them written before it asks SQLite what they could change, the state machine
// before it commits. Owned by: the table; its thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "chat/row_hash.h"
#include "chat/sqlite.h"

namespace parley::chat {

// Writing them holds up the next answers: for about a millisecond.
inline constexpr std::size_t kMostRowsBehind = 256;

// `Row::columns()` is a tuple of all columns of the table, in their order.
template <class Row>
class RowsBehind {
 public:
  RowsBehind(SQLite::Database& db, RowHints& hints, CountedTable table, std::string_view name)
      : hints_(hints),
        table_(table),
        insert_one_(db, insert_of(name, 1)),
        insert_many_(db, insert_of(name, kMany)) {}

  void add(Row row) {
    hashes_.push_back(
        std::apply([this](const auto&... values) { return hash_of_row(table_, values...); }, row.columns()));
    hash_ += hashes_.back();
    rows_.push_back(std::move(row));
  }
  [[nodiscard]] std::span<const Row> rows() const { return rows_; }
  [[nodiscard]] bool is_full() const { return rows_.size() >= kMostRowsBehind; }
  // What they will add to the hash of the state.
  [[nodiscard]] std::uint64_t hash() const { return hash_; }

  void write() {
    for (std::size_t at = 0; at < rows_.size();) {
      const std::size_t count = rows_.size() - at >= kMany ? kMany : 1;
      Run run(count == 1 ? insert_one_ : insert_many_);
      for (const Row& row : rows().subspan(at, count)) {
        std::apply([&run](const auto&... values) { run.bind_next(values...); }, row.columns());
      }
      finish_with_hints(run, hints_, {.table = table_, .changes = std::span(hashes_).subspan(at, count)});
      at += count;
    }
    drop();
  }
  // After a rollback.
  void drop() {
    rows_.clear();
    hashes_.clear();
    hash_ = 0;
  }

 private:
  static constexpr std::size_t kMany = 32;

  // OR FAIL: SQLite keeps no journal to take half a statement back; after an error all is rolled back anyway.
  [[nodiscard]] static std::string insert_of(std::string_view name, std::size_t rows) {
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

  RowHints& hints_;
  const CountedTable table_;
  Prepared insert_one_;
  Prepared insert_many_;
  std::vector<Row> rows_;
  std::vector<std::uint64_t> hashes_;  // of each
  std::uint64_t hash_ = 0;
};

}  // namespace parley::chat
