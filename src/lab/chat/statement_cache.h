// StatementCache runs SQL statements on a database, and prepares each statement only once, at its first use.
// The simulator creates thousands of databases per second, so it cannot afford to prepare unused statements.
#pragma once

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <SQLiteCpp/VariadicBind.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace parley::lab {

// Row readers for queries of one column.
inline std::string read_text(SQLite::Statement& row) { return row.getColumn(0).getString(); }
inline std::int64_t read_integer(SQLite::Statement& row) { return row.getColumn(0).getInt64(); }

// The `sql` of every method must be a string literal, because the cache keeps a pointer to it.
class StatementCache {
 public:
  explicit StatementCache(SQLite::Database& database) : database_(database) {}

  // Runs a statement that returns no rows, and returns the number of rows that it changed.
  int run(const char* sql, const auto&... parameters) { return bound(sql, parameters...).exec(); }

  // Runs a query, and returns the result of `read_row(statement)` for each row.
  template <typename ReadRow>
  auto query(const char* sql, ReadRow read_row, const auto&... parameters) {
    SQLite::Statement& statement = bound(sql, parameters...);
    std::vector<std::invoke_result_t<ReadRow, SQLite::Statement&>> rows;
    while (statement.executeStep()) {
      rows.push_back(read_row(statement));
    }
    return rows;
  }

  // Runs a query that returns at most one row.
  auto query_one(const char* sql, auto read_row, const auto&... parameters) {
    auto rows = query(sql, read_row, parameters...);
    return rows.empty() ? std::nullopt : std::optional(std::move(rows.front()));
  }

  // Runs `body` in a transaction, which is rolled back if `body` throws.
  void in_transaction(const auto& body) {
    run("BEGIN");
    try {
      body();
      run("COMMIT");
    } catch (...) {
      database_.tryExec("ROLLBACK");
      throw;
    }
  }

 private:
  SQLite::Statement& bound(const char* sql, const auto&... parameters) {
    SQLite::Statement& statement = statements_.try_emplace(sql, database_, sql).first->second;
    statement.tryReset();
    if constexpr (sizeof...(parameters) > 0) {
      SQLite::bind(statement, parameters...);
    }
    return statement;
  }

  SQLite::Database& database_;
  std::map<std::string_view, SQLite::Statement> statements_;
};

}  // namespace parley::lab
