#include "chat/tables/task_table.h"

namespace parley::chat {

std::optional<Task> TaskTable::first() {
  if (!sql_.has_tables()) {
    // The state's format has no task table yet. Do not cache this result, because raising the format may
    // insert a task.
    return std::nullopt;
  }
  if (!first_) {
    const auto urgent = first_between(kFirstUrgentTask, kLastUrgentTask);
    first_.emplace(urgent ? urgent : sql_.first<Task>("SELECT * FROM task ORDER BY kind, subject"));
  }
  return *first_;
}

std::optional<Task> TaskTable::first_between(TaskKind low, TaskKind high) {
  return sql_.first<Task>("SELECT * FROM task WHERE kind BETWEEN ? AND ? ORDER BY kind, subject", low, high);
}

bool TaskTable::is_erasing() {
  if (!first()) {
    return false;  // The usual case, which the cache answers without a query.
  }
  return first_between(TaskKind::delete_all_files, TaskKind::announce_deleted_file) ||
         first_between(TaskKind::dismiss_members, TaskKind::expire_messages);
}

bool TaskTable::has_erasure_of(AccountId account) {
  return sql_
      .first<int>("SELECT 1 FROM task WHERE kind IN (?, ?, ?) AND subject = ?", TaskKind::erase_audit_origins,
                  TaskKind::erase_messages_in_rooms, TaskKind::delete_all_files, account)
      .has_value();
}

void TaskTable::put(const Task& task) {
  clear_cache();
  sql_.execute("INSERT OR REPLACE INTO task VALUES (?, ?, ?, ?)", task.kind, task.subject, task.cursor,
               task.actor);
}

bool TaskTable::erase(const Task& task) {
  clear_cache();
  return sql_.execute("DELETE FROM task WHERE kind = ? AND subject = ?", task.kind, task.subject) > 0;
}

}  // namespace parley::chat
