// Applies the commands that import accounts, conversations and members (docs/import-design.md).
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const StartImport&) {
  append_audit_entry(AuditAction::started_import, {}, {});
  return done({});
}

CommandResult CommandExecutor::apply(const ImportAccount& command) {
  const ImportScope scope{ImportKeyKind::account};
  if (const auto known = store_.imports.find_key(scope, command.key)) {
    return done(AccountId(known->id));
  }
  AccountId account = command.existing;
  if (account.is_none()) {
    if (const Verdict verdict = create_imported_account(command); verdict != Verdict::done) {
      return refuse(verdict);
    }
    account = AccountId(position_.value());
  } else if (store_.is_alive(account)) {
    append_audit_entry(AuditAction::linked_imported_person, {}, account);
  } else {
    return refuse(Verdict::no_such_account);
  }
  store_.imports.insert_key(scope, command.key, {account.value(), command.fingerprint});
  return done(account);
}

Verdict CommandExecutor::create_imported_account(const ImportAccount& command) {
  if (store_.accounts.find_alive(command.name)) {
    return Verdict::name_taken;
  }
  if (command.is_bot && store_.bots.all_alive().size() >= kMaxBots) {
    return Verdict::too_many_bots;
  }
  const AccountId id(position_.value());
  // The account has no password, so its password version stays none. A login with a password fails until the
  // person has set a password through a reset link.
  store_.accounts.insert(
      {.id = id, .name = command.name, .alive = true, .created_at_unix_ms = wall_unix_ms()}, "");
  store_.profiles.put(id, {command.display_name.shown, command.display_name.key, command.about});
  if (command.is_bot) {
    store_.bots.put({.account = id});
  }
  if (command.is_disabled) {
    store_.access.set_standing(id, Standing::disabled);
  }
  queue_joins(id, std::nullopt);
  return Verdict::done;
}

CommandResult CommandExecutor::apply(const LockForImport& command) {
  const ImportScope scope{ImportKeyKind::conversation};
  CommandResult result = done({});
  if (const auto known = store_.imports.find_key(scope, command.key)) {
    result.room = ConversationId(known->id);
    const auto target = store_.import_target({.id = result.room});
    if (target && target->is_locked) {
      return result;
    }
    if (!target || target->is_closed_to_imports || target->lock_version != command.lock_version ||
        (target->is_public && command.by_invitation)) {
      return refuse(Verdict::import_conflict);
    }
  } else if (const auto conversation = create_or_take_over(command)) {
    result.room = *conversation;
    store_.imports.insert_key(scope, command.key, {result.room.value(), command.fingerprint});
  } else {
    return refuse(conversation.error());
  }
  store_.imports.put_lock({.conversation = result.room, .version = position_, .is_locked = true});
  return result;
}

std::expected<ConversationId, Verdict> CommandExecutor::create_or_take_over(const LockForImport& command) {
  const std::vector<AccountId>& accounts = command.accounts;
  if (!std::ranges::all_of(accounts, [this](AccountId id) { return store_.accounts.find(id).has_value(); })) {
    return std::unexpected(Verdict::no_such_account);
  }
  if (const auto existing = store_.import_target({.room_key = command.name.key, .accounts = accounts})) {
    if (!existing->can_be_taken_over(accounts.empty(), !command.by_invitation && !command.hides_past)) {
      return std::unexpected(Verdict::import_conflict);
    }
    return existing->id;
  }
  const ConversationId id(position_.value());
  if (accounts.empty()) {
    store_.rooms.insert({id, command.name.shown, command.topic, command.by_invitation, command.hides_past,
                         command.is_archived},
                        command.name.key);
  } else if (accounts.size() <= 2) {
    store_.conversations.insert(id, pair_of(accounts.front(), accounts.back()));
  } else {
    Room group{.id = id, .by_invitation = true, .group_accounts = accounts};
    group.name = group_name(group, accounts.front());
    store_.rooms.insert(group, RoomTable::group_key(group.name));
  }
  return id;
}

CommandResult CommandExecutor::apply(const ImportMembers& command) {
  const auto room = store_.rooms.find(command.room);
  if (!room || !store_.imports.find_lock(room->id) || store_.rooms.is_abandoned(room->id)) {
    return refuse(Verdict::no_such_room);
  }
  const ImportScope scope{ImportKeyKind::member, room->id};
  std::vector<AccountId> not_yet_imported;
  for (const ImportedMember& member : command.members) {
    if (room->is_group() && !std::ranges::binary_search(room->group_accounts, member.account)) {
      return refuse(Verdict::no_such_member);
    }
    if (store_.is_alive(member.account) && std::ranges::count(not_yet_imported, member.account) == 0 &&
        !store_.imports.has_key(scope, import_key_of(member.account))) {
      not_yet_imported.push_back(member.account);
    }
  }
  std::vector<AccountId> joining = not_yet_imported;
  if (const Verdict verdict = check_new_members(*room, joining, {}); verdict != Verdict::done) {
    return refuse(verdict);
  }
  if (std::ranges::any_of(joining, [this](AccountId account) {
        return store_.is_bot(account) && store_.rooms.count_memberships_of(account) >= kMaxRoomsPerBot;
      })) {
    return refuse(Verdict::too_many_memberships);
  }
  std::vector<RoomMembership> memberships;
  const MessageId now(position_.value());
  for (const AccountId account : not_yet_imported) {
    store_.imports.insert_key(scope, import_key_of(account), {account.value()});
    const ImportedMember& member = *std::ranges::find(command.members, account, &ImportedMember::account);
    const bool is_owner = member.is_owner && !room->is_group() && !store_.is_bot(account);
    if (auto existing = store_.rooms.find_membership(room->id, account); !existing) {
      memberships.push_back(
          {.room = room->id,
           .account = account,
           .joined_at = position_,
           .visible_after = room->hides_past ? std::min(member.visible_after, now) : MessageId(),
           .read_up_to = now,
           .is_owner = is_owner});
    } else if (is_owner) {
      existing->is_owner = true;
      store_.rooms.update_membership(*existing);
    }
  }
  if (!joining.empty()) {
    store_.rooms.insert_memberships(room->id, memberships);
    ensure_owner(room->id);
    record_event({.payload = EventRecord::RoomPayload{room->id, MemberChange::add, std::move(joining)}});
  }
  return done({});
}

CommandResult CommandExecutor::apply(const UnlockAfterImport& command) {
  CommandResult result = done({});
  if (!store_.imports.is_locked(command.conversation)) {
    return result;
  }
  MessageId newest;
  for (const Lane lane : room_lanes()) {
    newest = std::max(newest,
                      store_.messages.last_below(command.conversation, lane, kMaxMessageId).value_or(newest));
  }
  const auto behind =
      store_.rooms.memberships_behind(command.conversation, newest, limits_.max_rows_per_command);
  for (RoomMembership membership : behind) {
    membership.read_up_to = newest;
    store_.rooms.update_membership(membership);
  }
  result.has_more = behind.size() == limits_.max_rows_per_command;
  if (!result.has_more) {
    store_.imports.put_lock({.conversation = command.conversation, .version = position_, .is_locked = false});
    record_event({.payload = EventRecord::ImportPayload{command.conversation}});
  }
  return result;
}

}  // namespace parley::chat
