// Applies the commands for rooms: creating and updating a room, changing its members and owners, and setting
// a member's read position.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/apply/activity_tasks.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const CreateRoom& command) {
  const AccountId creator = command.principal.account;
  if (!store_.rooms.find_by_key(command.name.key).is_none()) {
    return refuse(Verdict::room_name_taken);
  }
  if (store_.rooms.count_memberships_of(creator) >= base::kMaxRoomsPerAccount) {
    return refuse(Verdict::too_many_memberships);
  }
  const RoomId id(position_.value());
  store_.rooms.insert({id, command.name.shown, command.topic, command.by_invitation, command.hides_past},
                      command.name.key);
  store_.rooms.insert_memberships(
      id, {RoomMembership{id, creator, position_, {}, MessageId(position_.value()), true}});
  return done(command, EventRecord::RoomPayload{id, MemberChange::add, {creator}});
}

CommandResult CommandExecutor::apply(const UpdateRoom& command) {
  if (store_.erasures.is_deleted(command.room)) {
    return refuse(Verdict::no_such_room);  // A large room still has members for a moment after its deletion.
  }
  const auto membership = require_membership(store_, command.room, command.principal.account);
  if (!membership || !has_owner_rights(store_, *membership)) {
    return refuse(membership ? Verdict::not_owner : membership.error());
  }
  if (store_.imports.is_locked(command.room)) {
    return refuse(Verdict::being_imported);
  }
  const auto before = store_.rooms.find(command.room);
  Room room = *before;
  if (command.name) {
    if (const RoomId other = store_.rooms.find_by_key(command.name->key);
        !other.is_none() && other != room.id) {
      return refuse(Verdict::room_name_taken);
    }
    room.name = command.name->shown;
  }
  room.topic = command.topic.value_or(room.topic);
  room.by_invitation = command.by_invitation.value_or(room.by_invitation);
  room.is_archived = command.archived.value_or(room.is_archived);
  if (room == *before) {
    return done(membership->account);
  }
  if (command.name) {
    store_.rooms.keep_former_name(room.id, command.name->key, position_);
  }
  if (room.is_default && (room.by_invitation || room.is_archived)) {
    store_.rooms.set_default(room.id, false);
  }
  store_.rooms.update(room, command.name ? std::optional(command.name->key) : std::nullopt);
  return done(command, EventRecord::RoomPayload{room.id});
}

CommandResult CommandExecutor::apply(const JoinOrLeave& command) {
  std::vector<AccountId> self = {command.principal.account};
  const auto membership = require_membership(store_, command.room, self.front());
  if (!membership && membership.error() == Verdict::no_such_room) {
    return refuse(membership.error());
  }
  if (membership.has_value() == command.joins) {
    return done(self.front());
  }
  // An import adds a room's members last. The first account to join before that would become the room's
  // owner.
  if (command.joins && store_.imports.is_locked(command.room)) {
    return refuse(Verdict::being_imported);
  }
  const auto room = store_.rooms.find(command.room);
  // If an archived room has no member left who could own it, only an admin may join. Whoever joins first
  // becomes the owner, and could then delete all the archived messages.
  if (command.joins && room->is_archived && owner_candidates(room->id, 1).empty() &&
      !may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  if (!command.joins) {
    remove_members(command.room, self);
  } else if (const Verdict added = add_members(*room, self, {}); added != Verdict::done) {
    return refuse(added);
  }
  return done(command, EventRecord::RoomPayload{
                           command.room, command.joins ? MemberChange::add : MemberChange::remove, self});
}

CommandResult CommandExecutor::apply(const ChangeMembers& command) {
  if (store_.erasures.is_deleted(command.room)) {
    return refuse(Verdict::no_such_room);
  }
  const auto membership = require_membership(store_, command.room, command.principal.account);
  if (!membership) {
    return refuse(membership.error());
  }
  const auto room = store_.rooms.find(command.room);
  const bool adds = command.change == MemberChange::add;
  if ((!adds || room->by_invitation) && !has_owner_rights(store_, *membership)) {
    return refuse(Verdict::not_owner);
  }
  // Only an admin decides which rooms a bot can read, with SetBotRoom. An owner may still remove a bot.
  if ((adds || command.change == MemberChange::make_owner) && contains_bot(command.accounts)) {
    return refuse(adds ? Verdict::bot_added_as_person : Verdict::not_for_bots);
  }
  std::vector<AccountId> accounts = command.accounts;
  Verdict verdict = Verdict::done;
  if (adds) {
    verdict =
        add_members(*room, accounts, may_administer(command.principal) ? AccountId() : membership->account);
  } else if (!std::ranges::all_of(accounts, [&](AccountId candidate) {
               return store_.rooms.find_membership(room->id, candidate).has_value();
             })) {
    verdict = Verdict::no_such_member;
  } else if (command.change == MemberChange::remove) {
    remove_members(room->id, accounts);
    // The audit log records changes to a bot's rooms, so that an admin can find out why a hook has stopped
    // posting. A command can add only one audit entry, so if it removes several bots, the entry names the
    // first.
    const auto bot = std::ranges::find_if(accounts, [&](AccountId member) { return store_.is_bot(member); });
    if (bot != accounts.end()) {
      append_bot_audit_entry(AuditAction::removed_bot_from_room, membership->account, *bot, room->id.value());
    }
  } else {
    verdict = set_owners(room->id, accounts, command.change == MemberChange::make_owner);
  }
  if (verdict != Verdict::done) {
    return refuse(verdict);
  }
  return accounts.empty() ? done(membership->account)
                          : done(command, EventRecord::RoomPayload{room->id, command.change, accounts});
}

Verdict CommandExecutor::add_members(const Room& room, std::vector<AccountId>& accounts, AccountId added_by) {
  const Verdict verdict = check_new_members(room, accounts, added_by);
  if (verdict == Verdict::done) {
    insert_members(room, accounts, added_by);
  }
  return verdict;
}

Verdict CommandExecutor::check_new_members(const Room& room, std::vector<AccountId>& accounts,
                                           AccountId added_by) {
  if (!std::ranges::all_of(accounts, [&](AccountId candidate) { return store_.is_alive(candidate); })) {
    return Verdict::no_such_account;
  }
  std::erase_if(accounts, [&](AccountId candidate) {
    return store_.rooms.find_membership(room.id, candidate).has_value();
  });
  if (room.member_count + accounts.size() > base::kMaxRoomMembers) {
    return Verdict::too_many_memberships;
  }
  const bool is_limited = !added_by.is_none() && has_format(StateFormat::v4_rule_changes);
  for (const AccountId account : accounts) {
    const std::size_t rooms = store_.rooms.count_memberships_of(account);
    if (rooms >= base::kMaxRoomsPerAccount) {
      return Verdict::too_many_memberships;
    }
    if (is_limited && account != added_by &&
        (rooms >= kMaxRoomsWhenAdded ||
         store_.rooms.count_additions(account, added_by) >= kMaxPendingAdditions)) {
      return Verdict::too_many_additions;
    }
  }
  return Verdict::done;
}

void CommandExecutor::insert_members(const Room& room, const std::vector<AccountId>& accounts,
                                     AccountId added_by) {
  const MessageId join_point(position_.value());
  std::vector<RoomMembership> memberships;
  for (const AccountId account : accounts) {
    const bool is_owner =
        room.member_count == 0 && memberships.empty() && !room.is_group() && !store_.is_bot(account);
    memberships.push_back(
        {room.id, account, position_, room.hides_past ? join_point : MessageId(), join_point, is_owner});
    if (!added_by.is_none() && account != added_by) {
      store_.rooms.insert_addition(account, room.id, added_by);
    }
  }
  store_.rooms.insert_memberships(room.id, memberships);
  if (!accounts.empty() && !room.is_group()) {
    store_.joins.insert_notice(room.id, position_, wall_unix_ms(), accounts);
  }
  if (has_format(StateFormat::v4_rule_changes)) {
    // If all earlier members are disabled or are bots, the room has no active owner, and a new member must
    // become one.
    ensure_owner(room.id);
  }
}

Verdict CommandExecutor::set_owners(RoomId room, std::vector<AccountId>& accounts, bool are_owners) {
  std::erase_if(accounts, [&](AccountId candidate) {
    return store_.rooms.find_membership(room, candidate)->is_owner == are_owners;
  });
  const auto stays_owner = [&](const RoomMembership& membership) {
    return membership.is_owner && std::ranges::find(accounts, membership.account) == accounts.end();
  };
  if (!are_owners && std::ranges::none_of(owner_candidates(room, accounts.size() + 1), stays_owner)) {
    return Verdict::last_owner;
  }
  for (const AccountId account : accounts) {
    RoomMembership membership = *store_.rooms.find_membership(room, account);
    membership.is_owner = are_owners;
    store_.rooms.update_membership(membership);
  }
  return Verdict::done;
}

void CommandExecutor::remove_members(RoomId room, const std::vector<AccountId>& accounts) {
  store_.rooms.erase_memberships(room, accounts);
  for (const AccountId account : accounts) {
    on_departure(store_, {account, room, position_});
  }
  // If the room gets a new owner, queue a task that records the event for that change. A position can have
  // only one stored event, and this position's event reports the removal.
  if (const AccountId owner = ensure_owner(room); !owner.is_none() && has_format(StateFormat::v5_activity)) {
    store_.tasks.put({.kind = TaskKind::announce_owner,
                      .subject = room.value(),
                      .cursor = owner.value(),
                      .actor = accounts.front()});
  }
  if (const auto updated_room = store_.rooms.find(room);
      updated_room->member_count == 0 && updated_room->by_invitation) {
    // An empty private room can never be joined again, unless it is a group that OpenGroup reopens. Clear the
    // normalized name by which the room is looked up, so that another room can take the name.
    store_.rooms.update(*updated_room, "");
  }
}

std::vector<RoomMembership> CommandExecutor::owner_candidates(RoomId room, std::size_t limit) {
  if (has_format(StateFormat::v7_integrations)) {
    return store_.rooms.first_active_people_by_rank(room, limit);
  }
  return has_format(StateFormat::v4_rule_changes) ? store_.rooms.first_active_by_rank(room, limit)
                                                  : store_.rooms.first_by_rank(room, limit);
}

AccountId CommandExecutor::ensure_owner(RoomId room) {
  if (store_.rooms.find(room)->is_group()) {
    return {};
  }
  auto first = owner_candidates(room, 1);
  if (first.empty() || std::exchange(first.front().is_owner, true)) {
    return {};
  }
  store_.rooms.update_membership(first.front());
  return first.front().account;
}

CommandResult CommandExecutor::apply(const SetMemberState& command) {
  const auto before = require_membership(store_, command.room, command.principal.account);
  if (!before) {
    return refuse(before.error());
  }
  store_.rooms.erase_addition(before->account, before->room);
  RoomMembership membership = *before;
  if (command.read_up_to) {
    MessageId last;
    for (const Lane lane : room_lanes()) {
      last = std::max(last, store_.messages.last_below(membership.room, lane, kMaxMessageId).value_or(last));
    }
    membership.read_up_to = std::max(
        membership.read_up_to, command.read_up_to->is_none() ? last : std::min(*command.read_up_to, last));
  }
  membership.is_muted = command.muted.value_or(membership.is_muted);
  if (membership.read_up_to == before->read_up_to && membership.is_muted == before->is_muted) {
    return done(membership.account);
  }
  store_.rooms.update_membership(membership);
  return done(command, MemberStateChanged{membership.room, membership.read_up_to, membership.is_muted});
}

}  // namespace parley::chat
