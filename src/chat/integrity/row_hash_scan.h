// RowHashScan sums the hashes of all rows of the replicated tables. It works in bounded steps, ordered by
// table and primary key. Rows may change between the steps: the caller must then call add() for each change
// to a row that the scan has already passed. Private to src/chat. Used only on the thread that uses the
// connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "chat/sqlite/sqlite.h"
#include "chat/tables/row_hash.h"

struct sqlite3_stmt;

namespace parley::chat {

// The values of a row's primary key, which consists of the row's first columns.
using RowKey = std::vector<std::variant<std::int64_t, std::string>>;

// Returns the table with this SQL name, or nullopt if the scan does not cover that table.
[[nodiscard]] std::optional<CountedTable> walked_table(std::string_view name);
[[nodiscard]] int key_columns(CountedTable table);

class RowWalk {
 public:
  explicit RowWalk(SQLite::Database& db);

  // Hashes at most `max_rows` further rows. Returns true once the scan is complete.
  [[nodiscard]] bool step(int max_rows);

  [[nodiscard]] bool has_passed(CountedTable table) const { return table < at_; }
  [[nodiscard]] bool is_at(CountedTable table) const { return table == at_; }
  // Whether the scan has passed the row with this key in its current table.
  [[nodiscard]] bool has_counted(const RowKey& key) const { return key <= last_; }
  // Adjusts the sum for an inserted, updated or deleted row that the scan has already passed.
  void add(std::uint64_t change) { sum_ += change; }
  [[nodiscard]] std::uint64_t sum() const { return sum_; }

 private:
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const;
  };

  int count_rows(int max_rows);
  sqlite3_stmt* prepare();
  void begin_table(CountedTable table);

  SQLite::Database& db_;
  CountedTable at_{};
  std::unique_ptr<sqlite3_stmt, Finalize> next_rows_;  // The query for the current table.
  RowKey last_;                                        // The key of the last row hashed in that table.
  std::uint64_t sum_ = 0;
};

}  // namespace parley::chat
