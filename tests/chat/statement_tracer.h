// StatementTracer records the SQL statements that SQLite executes, and what they cost. A process may have
// only one tracer at a time. While it is recording, only one thread at a time may run statements.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <string>
#include <vector>

namespace parley::chat::testing {

// The tracer attaches to every SQLite connection that is opened while the tracer exists. It records
// statements only between start() and stop().
class StatementTracer {
 public:
  StatementTracer() { install(this); }
  StatementTracer(const StatementTracer&) = delete;
  StatementTracer& operator=(const StatementTracer&) = delete;
  ~StatementTracer() {
    sqlite3_reset_auto_extension();
    install(nullptr);
  }
  void start() {
    statements.clear();
    steps = 0;
    scanned_rows = 0;
    is_recording_ = true;
  }
  void stop() { is_recording_ = false; }

  std::vector<std::string> statements;  // The SQL text of each statement, in execution order.
  std::int64_t steps = 0;               // Instructions executed by SQLite's virtual machine.
  std::int64_t scanned_rows = 0;        // Rows visited by full table scans.

 private:
  // The tracer has to be global, because sqlite3_auto_extension() passes no user data to its callback.
  static StatementTracer*& current() {
    static StatementTracer* tracer = nullptr;
    return tracer;
  }
  static void install(StatementTracer* tracer) {
    current() = tracer;
    if (tracer != nullptr) {
      sqlite3_auto_extension(reinterpret_cast<void (*)()>(&on_connection_opened));
    }
  }
  static int on_connection_opened(sqlite3* db, const char**, const void*) {
    return sqlite3_trace_v2(db, SQLITE_TRACE_STMT | SQLITE_TRACE_PROFILE, &on_trace, current());
  }
  static int on_trace(unsigned kind, void* self, void* statement, void* text) {
    auto& tracer = *static_cast<StatementTracer*>(self);
    auto* const run = static_cast<sqlite3_stmt*>(statement);
    if (!tracer.is_recording_) {
      sqlite3_stmt_status(run, SQLITE_STMTSTATUS_VM_STEP, 1);
      sqlite3_stmt_status(run, SQLITE_STMTSTATUS_FULLSCAN_STEP, 1);
    } else if (kind == SQLITE_TRACE_STMT) {
      tracer.statements.emplace_back(static_cast<const char*>(text));
    } else {
      tracer.steps += sqlite3_stmt_status(run, SQLITE_STMTSTATUS_VM_STEP, 1);
      tracer.scanned_rows += sqlite3_stmt_status(run, SQLITE_STMTSTATUS_FULLSCAN_STEP, 1);
    }
    return 0;
  }

  bool is_recording_ = false;
};

}  // namespace parley::chat::testing
