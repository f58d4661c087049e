// TaskTable stores work that is too large for one command (rule 9). A command stores a task, and later Sweep
// commands carry it out in bounded steps. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>

#include "chat/model/types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// The numbers are stored in the state. A task with a lower number runs first.
enum class TaskKind : std::uint8_t {
  ensure_owners = 1,          // Gives each room of an account an owner who is not disabled.
  delete_unsent_files = 2,    // Deletes an account's files that no message or picture uses.
  delete_all_files = 3,       // Deletes all files of an account.
  announce_deleted_file = 4,  // Records an event for each message or picture that used a file.
  review_accounts = 5,        // Runs once after the upgrade to format 4.
};

struct Task {
  TaskKind kind{};
  std::uint64_t subject = 0;  // The id of the account or file.
  std::uint64_t cursor = 0;   // The id of the last room, file, holder or account that was handled.
  AccountId actor;            // The author of the task's events. None stands for the operator.
};

class TaskTable {
 public:
  TaskTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::fourth) {}
  void clear_cache() { first_.reset(); }

  // Returns the task that runs next. The result is cached.
  [[nodiscard]] std::optional<Task> first();
  // Replaces any task of the same kind and subject. Does nothing in a state before format 4.
  void put(const Task& task);
  void erase(const Task& task);

 private:
  Statements sql_;
  std::optional<std::optional<Task>> first_;
};

}  // namespace parley::chat
