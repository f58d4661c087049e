// Applies SetDefaultRoom, and carries out automatic joins. An account automatically joins the default rooms,
// and any rooms that are listed in its invitation.
//
// One command can cause joins in several rooms, and each room needs its own event. But a command can store
// only one event, at its log position. So the command only queues the joins as a task, and later Sweep
// commands carry them out.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// Adding one account to a room touches four rows: the account, its status, the new room membership, and the
// row that queued the join.
constexpr std::size_t kRowsPerJoin = 4;

std::size_t affordable_joins(std::size_t budget) {
  return std::min(affordable_steps(budget, kRowsPerJoin), base::kMaxMembersPerChange);
}

// Whether the creator of an invitation may invite accounts to the room. `creator` is none if the operator
// created the invitation.
bool may_invite_to(Store& store, RoomId id, AccountId creator) {
  const auto room = store.rooms.find(id);
  return room && !room->is_group() && !store.erasures.is_deleted(id) &&
         (creator.is_none() || !is_room_hidden_from(store, id, creator));
}

}  // namespace

CommandResult CommandExecutor::apply(const SetDefaultRoom& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = actor_of(command);
  const auto room = store_.rooms.find(command.room);
  if (!room || (command.principal && is_room_hidden_from(store_, room->id, actor))) {
    return refuse(Verdict::no_such_room);
  }
  if (room->is_default != command.remove) {
    return done(actor);
  }
  if (!command.remove) {
    if (room->by_invitation || room->is_archived) {
      return refuse(room->by_invitation ? Verdict::room_not_open : Verdict::room_archived);
    }
    if (store_.rooms.default_rooms().size() >= kMaxDefaultRooms) {
      return refuse(Verdict::too_many_default_rooms);
    }
    store_.tasks.put({.kind = TaskKind::fill_default_room, .subject = room->id.value(), .actor = actor});
  }
  store_.rooms.set_default(room->id, !command.remove);
  if (has_format(StateFormat::v6_cluster_records)) {
    append_room_audit_entry(
        command.remove ? AuditAction::removed_default_room : AuditAction::added_default_room, actor,
        room->id);
  }
  record_event(
      {.author = actor, .request_id = command.request.id, .payload = EventRecord::RoomPayload{room->id}});
  return done(actor);
}

bool CommandExecutor::may_invite_to_all(const std::vector<RoomId>& rooms, AccountId creator) {
  return std::ranges::all_of(rooms, [&](RoomId room) { return may_invite_to(store_, room, creator); });
}

void CommandExecutor::queue_joins(AccountId account, const std::optional<LinkRow>& invitation) {
  std::vector<PendingJoin> joins;
  for (const RoomId room : store_.rooms.default_rooms()) {
    joins.push_back({room, account, false});
  }
  for (const RoomId room : invitation ? store_.access.rooms_of(invitation->id) : std::vector<RoomId>()) {
    // The right to invite to this room was checked when the link was created. Check it again, because the
    // link's creator may have left a private room since then.
    if (may_invite_to(store_, room, invitation->creator)) {
      joins.push_back({room, account, true});
    }
  }
  for (const PendingJoin& join : joins) {
    store_.joins.put_pending(join);
  }
  if (!joins.empty()) {
    store_.tasks.put({.kind = TaskKind::join_pending_rooms});
  }
}

bool CommandExecutor::join_pending_rooms(std::size_t& budget) {
  const auto pending = store_.joins.first_pending(affordable_joins(budget));
  if (pending.empty()) {
    return true;
  }
  const auto room = store_.rooms.find(pending.front().room);
  std::vector<AccountId> accounts;
  for (const PendingJoin& join : pending) {
    if (join.room != room->id) {
      break;
    }
    store_.joins.erase_pending(join);
    budget = spend(budget, kRowsPerJoin);
    if (join.is_invited || room->is_default) {
      accounts.push_back(join.account);
    }
  }
  join_automatically(*room, std::move(accounts), {});
  return store_.joins.first_pending(1).empty();
}

bool CommandExecutor::fill_default_room(Task& task, std::size_t& budget) {
  const auto room = store_.rooms.find(RoomId(task.subject));
  if (!room->is_default) {
    return true;
  }
  std::vector<AccountId> accounts;
  auto next = store_.accounts.next_id(AccountId(task.cursor));
  for (; next && accounts.size() < affordable_joins(budget); next = store_.accounts.next_id(*next)) {
    accounts.push_back(*next);
    task.cursor = next->value();
  }
  budget = spend(budget, kRowsPerJoin * accounts.size());
  join_automatically(*room, std::move(accounts), task.actor);
  return !next;
}

void CommandExecutor::join_automatically(const Room& room, std::vector<AccountId> accounts, AccountId actor) {
  if (room.is_archived || (room.by_invitation && room.member_count == 0)) {
    return;
  }
  std::erase_if(accounts, [&](AccountId account) {
    return !store_.is_active(account) || store_.is_bot(account) ||
           store_.rooms.find_membership(room.id, account) ||
           store_.rooms.count_memberships_of(account) >= base::kMaxRoomsPerAccount;
  });
  accounts.resize(std::min(accounts.size(), base::kMaxRoomMembers - room.member_count));
  if (accounts.empty()) {
    return;
  }
  insert_members(room, accounts, {});
  // `actor` is the account that caused the joins, if any. If there is none and a single account joins, make
  // the joining account the event's author, as if that account had joined by itself.
  const AccountId author = actor.is_none() && accounts.size() == 1 ? accounts.front() : actor;
  record_event({.author = author,
                .payload = EventRecord::RoomPayload{room.id, MemberChange::add, std::move(accounts)}});
}

}  // namespace parley::chat
