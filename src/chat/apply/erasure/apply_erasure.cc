// Applies the commands that rename or erase an account, delete a room, and set a retention period.
#include <algorithm>
#include <string>
#include <utility>

#include "chat/apply/command_executor.h"
#include "chat/apply/erasure/erasure_tasks.h"
#include "chat/apply/erasure/message_expiry.h"
#include "chat/apply/row_budget.h"

namespace parley::chat {
namespace {

// Whether the room exists and the admin `actor` can see it. The operator (`actor` is none) sees all rooms.
bool is_room_administrable(Store& store, RoomId room, AccountId actor) {
  return store.rooms.find(room) && !store.erasures.is_deleted(room) &&
         (actor.is_none() || !is_room_hidden_from(store, room, actor));
}

}  // namespace

CommandResult CommandExecutor::apply(const RenameAccount& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = actor_of(command);
  const auto account = store_.find(command.target);
  if (!account) {
    return refuse(Verdict::no_such_account);
  }
  if (account->name == command.new_name) {
    return done(actor);
  }
  if (store_.accounts.find_alive(command.new_name)) {
    return refuse(Verdict::name_taken);
  }
  if (store_.is_bot(account->id) && !command.new_name.ends_with(kBotSuffix)) {
    return refuse(Verdict::bot_suffix_needed);
  }
  store_.accounts.rename(*account, command.new_name);
  store_.tasks.put({.kind = TaskKind::rename_groups, .subject = account->id.value(), .actor = actor});
  append_audit_entry(AuditAction::renamed_account, actor, account->id);
  record_event({.author = account->id, .payload = EventRecord::ProfilePayload{}});
  return done(actor);
}

CommandResult CommandExecutor::apply(const EraseAccount& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = actor_of(command);
  const auto account = store_.find_including_deleted(command.target);
  if (!account) {
    return refuse(Verdict::no_such_account);
  }
  const AccountId id = account->id;
  if (id == actor || store_.is_bot(id)) {
    return refuse(id == actor ? Verdict::targets_own_account : Verdict::not_for_bots);
  }
  if (const Verdict verdict = check_may_lose_admin_rights(id); verdict != Verdict::done) {
    return refuse(verdict);
  }
  // Mark the account as deleted before renaming it. Another account may already be named "erased-ID", and the
  // unique index on names ignores only deleted accounts.
  store_.accounts.mark_deleted(id);
  store_.accounts.rename(*account, "erased-" + std::to_string(id.value()));
  store_.erasures.mark_erased(id, command.erases_messages);
  const AuditAction action =
      command.erases_messages ? AuditAction::erased_account_and_messages : AuditAction::erased_account;
  if (account->alive) {
    delete_account(id, actor, action);
  } else {
    append_audit_entry(action, actor, id);
  }
  if (!has_recorded_event_) {
    // No watcher receives this event, but the search index needs it to drop the account's direct messages.
    record_event({.author = id, .payload = EventRecord::AccountDeletedPayload{}});
  }
  const auto queue = [&](TaskKind kind) {
    store_.tasks.put({.kind = kind, .subject = id.value(), .actor = actor});
  };
  queue(TaskKind::announce_profile);
  queue(TaskKind::rename_groups);
  queue(TaskKind::erase_audit_origins);
  if (command.erases_messages) {
    queue(TaskKind::erase_direct_messages);
    queue(TaskKind::erase_messages_in_rooms);
  }
  return done(actor);
}

CommandResult CommandExecutor::apply(const DeleteRoom& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = actor_of(command);
  const RoomId room = command.room;
  if (!is_room_administrable(store_, room, actor)) {
    return refuse(Verdict::no_such_room);
  }
  store_.erasures.mark_deleted(room);
  store_.rooms.clear_for_deletion(room);
  store_.retention.set_days(room, std::nullopt);
  store_.files.release_uses(holder(room), now_ms());
  if (store_.imports.find_lock(room)) {
    store_.imports.conceal_key_of(room);
  }
  if (store_.imports.is_locked(room)) {
    store_.imports.put_lock({.conversation = room, .version = position_, .is_locked = false});
  }
  std::size_t budget = limits_.max_rows_per_command;
  for (const Hook& hook : store_.hooks.all()) {
    if (hook.room == room) {
      erase_hook(hook);
      budget = spend(budget, 2);
    }
  }
  if (Task dismissal{.kind = TaskKind::dismiss_members, .subject = room.value(), .actor = actor};
      !advance_erasure(dismissal, budget)) {
    store_.tasks.put(dismissal);
  }
  store_.tasks.put({.kind = TaskKind::clear_deleted_room, .subject = room.value()});
  append_room_audit_entry(AuditAction::deleted_room, actor, room);
  return done(actor);
}

CommandResult CommandExecutor::apply(const SetRetention& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = actor_of(command);
  if (!command.room.is_none() && !is_room_administrable(store_, command.room, actor)) {
    return refuse(Verdict::no_such_room);
  }
  if (store_.retention.own_days(command.room) == command.days) {
    return done(actor);
  }
  store_.retention.set_days(command.room, command.days);
  // The retention clock is stopped while all messages are kept forever. If this command starts the clock, the
  // clock starts at the earlier of the leader's time and the client's time (from the request id). With the
  // leader's time alone, messages would expire too early if the leader's clock were far ahead.
  store_.retention.schedule_pass(now_ms(), std::min(wall_unix_ms(), command.request.id.unix_ms()));
  store_.erasures.erase_cursor(kRetentionCursorKey);
  complete_and_append(
      {.action = command.days ? AuditAction::set_retention : AuditAction::removed_room_retention,
       .actor = actor,
       .room = command.room,
       .object = command.days.value_or(0)});
  return done(actor);
}

bool CommandExecutor::advance_erasure(Task& task, std::size_t& budget) {
  ErasureTasks tasks(store_, limits_, position_, budget);
  const bool is_finished = tasks.advance(task);
  if (auto event = tasks.take_event()) {
    record_event(*std::move(event));
  }
  return is_finished;
}

// Renames the groups whose names include `task.subject`, an erased or renamed account. A group's name lists
// the names of its accounts, including those that have left. It is therefore not enough to examine the groups
// of which the account is still a member. This function examines all groups that are newer than the account.
// An older group cannot include the account, because a group's accounts are fixed when the group is created.
bool CommandExecutor::rename_groups(Task& task, std::size_t& budget) {
  const AccountId account(task.subject);
  for (; budget > 0 && !has_recorded_event_; --budget) {
    const RoomId id = store_.erasures.next_group(RoomId(std::max(task.cursor, task.subject)));
    if (id.is_none()) {
      return true;
    }
    task.cursor = id.value();
    if (Room group = *store_.rooms.find(id); std::ranges::binary_search(group.group_accounts, account)) {
      group.name = group_name(group, account);
      store_.rooms.update(group, store_.rooms.is_abandoned(id) ? "" : RoomTable::group_key(group.name));
      record_event({.author = task.actor, .payload = EventRecord::RoomPayload{id}});
    }
  }
  return false;
}

}  // namespace parley::chat
