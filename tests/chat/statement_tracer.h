// StatementTracer records the SQL statements that SQLite executes, and what they cost. A process may have
// only one tracer at a time. While it is recording, only one thread at a time may run statements.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <string>
#include <vector>

namespace parley::chat::testing {

// Traces every connection that is opened during its lifetime, but records only between start() and stop().
class StatementListener {
 public:
  StatementListener() { connections_of(this); }
  StatementListener(const StatementListener&) = delete;
  StatementListener& operator=(const StatementListener&) = delete;
  ~StatementListener() {
    sqlite3_reset_auto_extension();
    connections_of(nullptr);
  }
  void start() {
    statements.clear();
    steps = 0;
    scanned = 0;
    listening_ = true;
  }
  void stop() { listening_ = false; }

  std::vector<std::string> statements;  // The SQL text of each statement, in execution order.
  std::int64_t steps = 0;               // Instructions executed by SQLite's virtual machine.
  std::int64_t scanned = 0;             // Rows visited by full table scans.

 private:
  // The tracer has to be global, because sqlite3_auto_extension() passes no user data to its callback.
  static StatementListener*& current() {
    static StatementListener* listener = nullptr;
    return listener;
  }
  static void connections_of(StatementListener* listener) {
    current() = listener;
    if (listener != nullptr) {
      sqlite3_auto_extension(reinterpret_cast<void (*)()>(&opened));
    }
  }
  static int opened(sqlite3* db, const char**, const void*) {
    return sqlite3_trace_v2(db, SQLITE_TRACE_STMT | SQLITE_TRACE_PROFILE, &traced, current());
  }
  static int traced(unsigned kind, void* self, void* statement, void* text) {
    auto& listener = *static_cast<StatementListener*>(self);
    auto* const run = static_cast<sqlite3_stmt*>(statement);
    if (!listener.listening_) {
      sqlite3_stmt_status(run, SQLITE_STMTSTATUS_VM_STEP, 1);
      sqlite3_stmt_status(run, SQLITE_STMTSTATUS_FULLSCAN_STEP, 1);
    } else if (kind == SQLITE_TRACE_STMT) {
      listener.statements.emplace_back(static_cast<const char*>(text));
    } else {
      listener.steps += sqlite3_stmt_status(run, SQLITE_STMTSTATUS_VM_STEP, 1);
      listener.scanned += sqlite3_stmt_status(run, SQLITE_STMTSTATUS_FULLSCAN_STEP, 1);
    }
    return 0;
  }

  bool listening_ = false;
};

}  // namespace parley::chat::testing
