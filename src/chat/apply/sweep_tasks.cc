// The part of a Sweep that carries out tasks (chat/tables/task_table.h).
#include "base/limits.h"
#include "chat/apply/activity_tasks.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// Each constant below is the number of rows that one step of a task deducts from the row budget.

// Checking a room's owners touches the membership, the first candidate for owner, the promotion and the
// event.
constexpr std::size_t kRowsPerOwnerCheck = 4;
// Deleting a file touches the file's row, two rows of table `space`, and a task.
constexpr std::size_t kRowsPerDeletedFile = 4;
// Deleting a file also touches three rows for each use of the file: the message that uses the file, the
// oldest text in that message's edit history, and that message's MessageDetailRow.
constexpr std::size_t kRowsPerFileUse = 3;
// Reviewing an account touches the account, its status and two tasks.
constexpr std::size_t kRowsPerAccountCheck = 4;

}  // namespace

void CommandExecutor::queue_account_tasks(AccountId account) {
  // If the account was disabled or enabled, each of its rooms may need a new owner, so queue a task that
  // checks those rooms. A deleted account does not need this task, because a Sweep removes it from its rooms
  // and appoints new owners at that time.
  if (store_.is_alive(account) && !store_.rooms.memberships_of(account, {}, 1).empty()) {
    store_.tasks.put({.kind = TaskKind::ensure_owners, .subject = account.value(), .actor = account});
  }
  if (!store_.is_active(account) && !store_.files.owned_by(account, FileId(position_.value()), 1).empty()) {
    store_.tasks.put({.kind = TaskKind::delete_unsent_files,
                      .subject = account.value(),
                      .cursor = position_.value(),
                      .actor = account});
  }
}

// Runs the queued tasks until `budget` is used up. Stops early once this Sweep has recorded an event, because
// a log position can have only one stored event. An event that reports the end of a session is not stored,
// but it also stops the tasks. Letting the tasks continue after such an event would need a new state format,
// because old logs must replay unchanged.
void CommandExecutor::sweep_tasks(std::size_t& budget) {
  while (budget > 0 && !has_recorded_event_ && events_.empty()) {
    auto task = store_.tasks.first();
    if (!task) {
      return;
    }
    --budget;  // Charges for the task's own row.
    if (!advance_task(*task, budget)) {
      store_.tasks.put(*task);
      return;
    }
    store_.tasks.erase(*task);
  }
}

bool CommandExecutor::advance_task(Task& task, std::size_t& budget) {
  switch (task.kind) {
    case TaskKind::ensure_owners:
      return ensure_owners(task, budget);
    case TaskKind::delete_unsent_files:
    case TaskKind::delete_all_files:
      return delete_files(task, budget);
    case TaskKind::announce_deleted_file:
      budget = spend(budget, base::kMaxFileUses);
      return announce_deleted_file(task, {});
    case TaskKind::review_accounts:
      return review_accounts(task, budget);
    case TaskKind::announce_owner:
      announce_owner(task);
      return true;
    case TaskKind::join_pending_rooms:
      return join_pending_rooms(budget);
    case TaskKind::fill_default_room:
      return fill_default_room(task, budget);
    case TaskKind::import_all_items:
      return import_all_items(store_, limits_, task, budget);
    case TaskKind::clear_departures:
      return clear_departures(store_, budget);
    case TaskKind::erase_preferences:
      return erase_preferences(store_, AccountId(task.subject), budget);
    case TaskKind::import_mentions:
      return import_mentions(store_, limits_, task, budget);
    case TaskKind::rename_groups:
      return rename_groups(task, budget);
    case TaskKind::dismiss_members:
    case TaskKind::review_followers:
    case TaskKind::announce_profile:
    case TaskKind::erase_audit_origins:
    case TaskKind::erase_direct_messages:
    case TaskKind::erase_messages_in_rooms:
    case TaskKind::clear_deleted_room:
    case TaskKind::expire_messages:
      return advance_erasure(task, budget);
    case TaskKind::reserve_for_deferred_changes:
      // Not reached. This task is only a marker, which reserves the next Sweep for deferred changes. The
      // reserved Sweep removes the marker and runs no task.
      return true;
  }
  throw_damaged("a stored task has an unknown kind");
}

bool CommandExecutor::ensure_owners(Task& task, std::size_t& budget) {
  for (; budget >= kRowsPerOwnerCheck && !has_recorded_event_; budget -= kRowsPerOwnerCheck) {
    const auto memberships = store_.rooms.memberships_of(AccountId(task.subject), RoomId(task.cursor), 1);
    if (memberships.empty()) {
      return true;
    }
    const RoomId room = memberships.front().room;
    task.cursor = room.value();
    if (const AccountId owner = ensure_owner(room); !owner.is_none()) {
      record_event({.author = task.actor,
                    .payload = EventRecord::RoomPayload{room, MemberChange::make_owner, {owner}}});
    }
  }
  return false;
}

// Records the event for a room's new owner, whose id is in the task's cursor. Does nothing if that account
// has left the room or has been demoted in the meantime.
void CommandExecutor::announce_owner(const Task& task) {
  const auto membership = store_.rooms.find_membership(RoomId(task.subject), AccountId(task.cursor));
  if (membership && membership->is_owner) {
    record_event({.author = task.actor,
                  .payload = EventRecord::RoomPayload{
                      membership->room, MemberChange::make_owner, {membership->account}}});
  }
}

bool CommandExecutor::delete_files(Task& task, std::size_t& budget) {
  while (true) {
    const auto rows = store_.files.owned_by(AccountId(task.subject), FileId(task.cursor), 1);
    if (rows.empty()) {
      return true;
    }
    const FileRow& row = rows.front();
    const bool is_kept = row.uses > 0 && task.kind == TaskKind::delete_unsent_files;
    const std::size_t cost = is_kept ? 1 : kRowsPerDeletedFile + row.uses * kRowsPerFileUse;
    static_assert(kRowsPerDeletedFile + base::kMaxFileUses * kRowsPerFileUse < base::kMaxRowsPerCommand,
                  "deleting one file must fit into the row budget of one Sweep");
    if (cost > budget) {
      return false;
    }
    budget -= cost;
    task.cursor = row.file.id.value();
    if (!is_kept) {
      delete_file(row, task.actor, nullptr);
    }
  }
}

// From state format 4 on, disabling or deleting an account queues tasks, such as finding new room owners.
// This function queues those tasks for the accounts that were disabled or deleted in an earlier format.
bool CommandExecutor::review_accounts(Task& task, std::size_t& budget) {
  for (; budget >= kRowsPerAccountCheck; budget -= kRowsPerAccountCheck) {
    const auto account = store_.accounts.next_id(AccountId(task.cursor));
    if (!account) {
      return true;
    }
    task.cursor = account->value();
    if (!store_.is_active(*account)) {
      queue_account_tasks(*account);
    }
  }
  return false;
}

}  // namespace parley::chat
