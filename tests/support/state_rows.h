// Reads the rows of a node's state, so that a test can check that a refused request has not changed them.
// Any thread may use this header, with a database connection of its own.
#pragma once

#include <SQLiteCpp/SQLiteCpp.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace parley::testing {

// The columns that a log entry may change even if its command is refused.
inline constexpr std::array<std::string_view, 6> kChangedDespiteRefusal = {
    "state.applied",          // The entry's position.
    "state.cluster_time_ms",  // The entry's timestamp.
    "state.wall_unix_ms",     // The entry's timestamp.
    "state.results",          // The number of stored results, which include refusals.
    "state.hash",             // Covers the stored results too.
    "state.hash_position",    // The position that the hash belongs to.
};

// Returns the indexes of the columns of `query` that are not in kChangedDespiteRefusal. `table` must name the
// table that `query` reads.
inline std::vector<int> columns_unaffected_by_refusals(const std::string& table,
                                                       const SQLite::Statement& query) {
  std::vector<int> columns;
  for (int i = 0; i < query.getColumnCount(); ++i) {
    if (!std::ranges::contains(kChangedDespiteRefusal, table + "." + query.getColumnName(i))) {
      columns.push_back(i);
    }
  }
  return columns;
}

// Returns all rows of the state as sorted text. Leaves out kChangedDespiteRefusal, the stored results, and
// the rows that record failed logins: the `guess` table and the audit rows with action 7
// (AuditAction::wrong_password).
inline std::vector<std::string> rows_unaffected_by_refusals(const SQLite::Database& state) {
  std::vector<std::string> tables;
  SQLite::Statement names(
      state, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT IN ('result', 'guess')");
  while (names.executeStep()) {
    tables.push_back(names.getColumn(0).getString());
  }
  std::vector<std::string> rows;
  for (const auto& table : tables) {
    SQLite::Statement query(state, "SELECT * FROM " + table + (table == "audit" ? " WHERE action != 7" : ""));
    const std::vector<int> columns = columns_unaffected_by_refusals(table, query);
    while (query.executeStep()) {
      std::string row = table;
      for (const int column : columns) {
        row += "|";
        row += query.getColumn(column).getString();
      }
      rows.push_back(std::move(row));
    }
  }
  std::ranges::sort(rows);
  return rows;
}

}  // namespace parley::testing
