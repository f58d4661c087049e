// TaskTable: work that is too large for one command (rule 9). A command stores a task, and later Sweep
// commands carry it out in bounded steps. Private to chat.
#pragma once

#include <cstdint>
#include <optional>

#include "chat/statements.h"
#include "chat/types.h"

namespace parley::chat {

// The numbers are stored in the state. A task of a lower number runs first.
enum class TaskKind : std::uint8_t {
  ensure_owners = 1,          // gives each room of an account an owner who is not disabled
  delete_unsent_files = 2,    // of an account
  delete_all_files = 3,       // of an account
  announce_deleted_file = 4,  // records an event for each message or picture that used a file
  review_accounts = 5,        // runs once after the upgrade to format 4
};

struct Task {
  TaskKind kind{};
  std::uint64_t subject = 0;  // the id of the account or file
  std::uint64_t cursor = 0;   // the id of the last room, file, holder or account that was handled
  AccountId actor;            // the author of the task's events; none is the operator
};

class TaskTable {
 public:
  TaskTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::fourth) {}
  void forget_cached() { first_.reset(); }

  // Returns the task that runs next. The answer is cached.
  [[nodiscard]] std::optional<Task> first();
  // Replaces any task of the same kind and subject. Does nothing in a state before format 4.
  void put(const Task& task);
  void erase(const Task& task);

 private:
  Statements sql_;
  std::optional<std::optional<Task>> first_;
};

}  // namespace parley::chat
