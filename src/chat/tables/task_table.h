// TaskTable stores work that is too large for one command (rule 9). A command stores a task, and later Sweep
// commands carry it out in bounded steps. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>

#include "chat/model/types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// The numbers are stored in the state. Urgent tasks (see kFirstUrgentTask) run before all others. Apart from
// that, tasks run in the order of these numbers.
enum class TaskKind : std::uint8_t {
  // Runs after an account was disabled or enabled, and checks each of the account's rooms. If a room lacks an
  // active owner, the task appoints one from the room's active members, if possible (see ensure_owner()).
  ensure_owners = 1,
  delete_unsent_files = 2,    // Deletes an account's files that no message or picture uses.
  delete_all_files = 3,       // Deletes all files of an account.
  announce_deleted_file = 4,  // Records an event for each message, room or account that used a deleted file.
  // Runs once after the upgrade to format 4, and queues the clean-up tasks of all disabled and deleted
  // accounts.
  review_accounts = 5,

  // The following kinds exist from state format 5 on.

  // When a room's last owner leaves, a new owner is appointed. This task records the event for that change.
  announce_owner = 6,
  join_pending_rooms = 7,  // Adds new accounts to the default rooms and to the rooms of their invitations.
  fill_default_room = 8,   // Adds the enabled accounts, except bots, to a new default room.
  clear_departures = 9,    // Deletes the activity items and follows of accounts that have left a room.
  erase_preferences = 10,  // Deletes the preferences and saved messages of a deleted account.
  import_all_items = 11,   // Creates the activity items for an unread @all from an older format.
  import_mentions = 12,    // Creates the activity items for unread mentions from before format 5.
  // A marker, not a real task (from format 6 on). A command may record only one event, and applying deferred
  // changes records an event. So if a Sweep's other work has already recorded an event, that Sweep skips the
  // deferred changes and stores this marker. The marker makes the next Sweep apply only deferred changes, so
  // that they are not starved.
  reserve_for_deferred_changes = 13,

  // The following kinds exist from state format 9 on (chat/apply/erasure).
  dismiss_members = 14,   // Removes the members of a deleted room.
  review_followers = 15,  // Marks a thread as read for the followers whose unread replies were all erased.
  // The subject of the next five kinds is an erased account. `rename_groups` also runs for a renamed account.
  announce_profile = 16,
  rename_groups = 17,
  erase_audit_origins = 18,
  erase_direct_messages = 19,
  erase_messages_in_rooms = 20,
  clear_deleted_room = 21,
  expire_messages = 22,  // One pass over all conversations that have a retention period.
};

// The task kinds in this range are urgent: users wait for their results, so under load the leader proposes
// Sweeps for them more often than for ordinary clean-up.
inline constexpr TaskKind kFirstUrgentTask = TaskKind::announce_owner;
inline constexpr TaskKind kLastUrgentTask = TaskKind::fill_default_room;

struct Task {
  TaskKind kind{};
  // The id of the account, file, room or message that the task works on, or 0 if it has none.
  std::uint64_t subject = 0;
  // Where the task continues, usually the id of the last room, file, holder, account or message that it has
  // handled. For `announce_owner` it is the id of the new owner.
  std::uint64_t cursor = 0;
  AccountId actor;  // The author of the task's events. None stands for the operator.
};

class TaskTable {
 public:
  TaskTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v4_rule_changes) {}
  void clear_cache() { first_.reset(); }

  // Returns the task that runs next. The result is cached.
  [[nodiscard]] std::optional<Task> first();
  [[nodiscard]] bool has_urgent() {
    const auto task = first();
    return task && task->kind >= kFirstUrgentTask && task->kind <= kLastUrgentTask;
  }
  // Whether a task is queued for an erasure, a retention pass, the deletion of a room, or the deletion of
  // files that were sent in messages. The result is also true while a `rename_groups` task is queued for a
  // renamed account, because an erasure uses the same kind of task.
  [[nodiscard]] bool is_erasing();
  // Whether the erasure of `account`, which must be an erased account, is still in progress.
  [[nodiscard]] bool has_erasure_of(AccountId account);
  // Replaces any task of the same kind and subject. Does nothing in a state before format 4.
  void put(const Task& task);
  // Returns whether the task existed.
  bool erase(const Task& task);

 private:
  // Returns the first task whose kind is in the inclusive range.
  [[nodiscard]] std::optional<Task> first_between(TaskKind low, TaskKind high);

  Statements sql_;
  std::optional<std::optional<Task>> first_;
};

}  // namespace parley::chat
