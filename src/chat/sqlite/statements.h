// The class Statements runs SQL literals, caches their prepared statements, and converts result rows to C++
// values.
//
// Each Statements object operates on the tables that one state format added. While the state has an older
// format, those tables do not exist. A query then returns no rows, and a statement that would change rows
// does nothing. Private to src/chat. Used only on the thread that uses the connection.
#pragma once

#include <boost/pfr/core.hpp>
#include <optional>
#include <type_traits>
#include <unordered_map>
#include <vector>

#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

// SQL text that must be a compile-time constant, so that its address can be the key of the statement cache.
struct Sql {
  consteval Sql(const char* literal) : text(literal) {}  // NOLINT(google-explicit-constructor)
  const char* text;
};

class Statements {
 public:
  // `format` is the state's current format. This object keeps the reference, and so sees later changes of the
  // format. `added_in` is the format that added the tables on which this object's statements operate.
  Statements(SQLite::Database& db, const StateFormat& format, StateFormat added_in)
      : db_(db), format_(format), added_in_(added_in) {}

  [[nodiscard]] bool has_tables() const { return format_ >= added_in_; }

  // Returns all result rows. `Row` is a single value, or a struct with one member for each column.
  template <class Row>
  [[nodiscard]] std::vector<Row> all(Sql sql, const auto&... values) {
    std::vector<Row> rows;
    if (has_tables()) {
      for (StatementRun run(prepared(sql), values...); run.step();) {
        read_columns(run, 0, rows.emplace_back());
      }
    }
    return rows;
  }
  // Returns the first result row, or nullopt if there is none.
  template <class Row>
  [[nodiscard]] std::optional<Row> first(Sql sql, const auto&... values) {
    if (has_tables()) {
      if (StatementRun run(prepared(sql), values...); run.step()) {
        Row row{};
        read_columns(run, 0, row);
        return row;
      }
    }
    return std::nullopt;
  }
  // Runs an INSERT, UPDATE or DELETE, and returns the number of rows that it changed.
  std::size_t execute(Sql sql, const auto&... values) {
    if (!has_tables()) {
      return 0;
    }
    StatementRun run(prepared(sql), values...);
    run.execute();
    return static_cast<std::size_t>(run.changes());
  }

 private:
  // Fills `into` from the columns that start at `column`. Returns the index of the first unread column.
  template <class T>
  static int read_columns(const StatementRun& run, int column, T& into) {
    if constexpr (std::is_same_v<T, std::string>) {
      into = run.text(column);
    } else if constexpr (std::is_scalar_v<T>) {
      into = static_cast<T>(run.integer(column));
    } else if constexpr (requires { typename T::rep; }) {
      into = run.id<T>(column);
    } else if constexpr (requires { into.bytes.data(); }) {
      into.bytes = run.array<decltype(into.bytes)>(column);
    } else {
      boost::pfr::for_each_field(into, [&](auto& member) { column = read_columns(run, column, member); });
      return column;
    }
    return column + 1;
  }
  PreparedStatement& prepared(Sql sql) {
    return prepared_.try_emplace(sql.text, db_, sql.text).first->second;
  }

  SQLite::Database& db_;
  const StateFormat& format_;
  StateFormat added_in_;
  std::unordered_map<const char*, PreparedStatement> prepared_;
};

}  // namespace parley::chat
