// StatementExplainer runs EXPLAIN on SQL statements, through a separate read-only connection to a state. Used
// only on the test's thread.
#pragma once

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <cstddef>
#include <string>
#include <vector>

namespace parley::chat::testing {

class StatementExplainer {
 public:
  explicit StatementExplainer(const std::string& path) {
    sqlite3_open_v2(path.c_str(), &db_, SQLITE_OPEN_READONLY, nullptr);
  }
  StatementExplainer(const StatementExplainer&) = delete;
  StatementExplainer& operator=(const StatementExplainer&) = delete;
  ~StatementExplainer() { sqlite3_close(db_); }

  // Returns how many instructions in the statement's bytecode write to a B-tree.
  int writes(const std::string& sql) {
    // An instruction with the flag OPFLAG_ISNOOP writes nothing, so it is not counted. It only calls the
    // preupdate hook of a WITHOUT ROWID table.
    constexpr int kIsNoop = 0x40;
    const auto opcodes = column("EXPLAIN " + sql, 1);
    const auto flags = column("EXPLAIN " + sql, 6);
    int count = 0;
    for (std::size_t i = 0; i < opcodes.size(); ++i) {
      const bool writes = opcodes[i] == "Insert" || opcodes[i] == "IdxInsert" || opcodes[i] == "Delete" ||
                          opcodes[i] == "IdxDelete";
      count += writes && (std::stoi(flags[i]) & kIsNoop) == 0 ? 1 : 0;
    }
    return count;
  }
  std::string plan(const std::string& sql) {
    std::string text;
    for (const std::string& line : column("EXPLAIN QUERY PLAN " + sql, 3)) {
      text += line + "\n";
    }
    return text;
  }

 private:
  std::vector<std::string> column(const std::string& sql, int at) {
    std::vector<std::string> values;
    sqlite3_stmt* statement = nullptr;
    EXPECT_EQ(sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement, nullptr), SQLITE_OK) << sql;
    while (sqlite3_step(statement) == SQLITE_ROW) {
      values.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(statement, at)));
    }
    sqlite3_finalize(statement);
    return values;
  }
  sqlite3* db_ = nullptr;
};

}  // namespace parley::chat::testing
