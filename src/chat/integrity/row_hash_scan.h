// RowHashScan sums the hashes of all rows of the replicated tables except `state`. It works in bounded steps,
// ordered by table and primary key. Rows may change between the steps: the caller must then call add() for
// each change to a row that the scan has already passed. Private to src/chat. Used only on the thread that
// uses the connection.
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
[[nodiscard]] std::optional<ReplicatedTable> scanned_table_named(std::string_view name);
[[nodiscard]] int key_columns(ReplicatedTable table);

class RowHashScan {
 public:
  explicit RowHashScan(SQLite::Database& db);

  // Hashes at most `max_rows` further rows. Returns true once the scan is complete.
  [[nodiscard]] bool step(int max_rows);

  [[nodiscard]] bool has_passed(ReplicatedTable table) const { return table < current_table_; }
  [[nodiscard]] bool is_at(ReplicatedTable table) const { return table == current_table_; }
  // Whether the scan has passed the row with this key in its current table.
  [[nodiscard]] bool has_passed_key(const RowKey& key) const { return key <= last_key_; }
  // Adjusts the sum of the row hashes for an inserted, updated or deleted row that the scan has already
  // passed.
  void add(std::uint64_t delta) { sum_ += delta; }
  [[nodiscard]] std::uint64_t sum() const { return sum_; }

 private:
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const;
  };

  int hash_rows(int max_rows);
  sqlite3_stmt* prepare();
  void begin_table(ReplicatedTable table);

  SQLite::Database& db_;
  ReplicatedTable current_table_{};
  std::unique_ptr<sqlite3_stmt, Finalize> next_rows_query_;  // The query for the current table.
  RowKey last_key_;                                          // The key of the last row hashed in that table.
  std::uint64_t sum_ = 0;
};

}  // namespace parley::chat
