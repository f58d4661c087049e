// Applies the commands for access control: failed logins, password resets, ending sessions, registration,
// links, an account's status and the chat's name.
#include <algorithm>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

constexpr std::int64_t kLinkDay_ms = 24LL * 3600 * 1000;

AuditAction action_of(Registration registration) {
  if (registration == Registration::by_invitation) {
    return AuditAction::required_invitations;
  }
  return registration == Registration::open ? AuditAction::opened_registration
                                            : AuditAction::closed_registration;
}

AuditAction action_of(Standing standing) {
  if (standing == Standing::disabled) {
    return AuditAction::disabled;
  }
  return standing == Standing::admin ? AuditAction::made_admin : AuditAction::made_member;
}

}  // namespace

bool CommandExecutor::may_administer(const std::optional<Principal>& principal) {
  return !principal || store_.access.standing(principal->account) == Standing::admin;
}

Verdict CommandExecutor::check_may_lose_admin_rights(AccountId account) {
  if (!has_format(StateFormat::v4_rule_changes) || store_.access.standing(account) != Standing::admin) {
    return Verdict::done;
  }
  if (store_.login_policy.get().emergency_admin == account) {
    return Verdict::is_emergency_admin;
  }
  return store_.access.has_admin_besides(account) ? Verdict::done : Verdict::last_admin;
}

void CommandExecutor::set_standing(AccountId account, Standing standing) {
  store_.access.set_standing(account, standing);
  store_.access.erase_links_of(account);
}

void CommandExecutor::append_audit_entry(AuditAction action, AccountId actor, AccountId subject,
                                         LinkId link) {
  complete_and_append({.action = action, .actor = actor, .subject = subject, .link = link});
}

void CommandExecutor::append_room_audit_entry(AuditAction action, AccountId actor, RoomId room) {
  complete_and_append({.action = action, .actor = actor, .room = room});
}

void CommandExecutor::append_bot_audit_entry(AuditAction action, AccountId actor, AccountId bot,
                                             std::uint64_t object) {
  complete_and_append({.action = action, .actor = actor, .subject = bot, .object = object});
}

void CommandExecutor::complete_and_append(AuditEntry entry) {
  entry.position = position_;
  entry.at_unix_ms = wall_unix_ms();
  if (origin_ != nullptr) {
    entry.address = origin_->address;
    entry.device = origin_->device;
  }
  store_.audit.append(entry, limits_.max_audit_entries);
}

CommandResult CommandExecutor::apply(const WrongPassword& command) {
  if (store_.login_limit_status(command.name, command.account, command.origin).blocked_until_unix_ms) {
    return refuse(Verdict::too_many_failed_logins);
  }
  // Add an audit entry only if no other unexpired failed login has this name and this network, so that
  // repeated guesses do not flood the audit log.
  if (store_.failed_logins.insert(position_, command.name, command.origin.network, now_ms())) {
    append_audit_entry(AuditAction::wrong_password, {}, command.account);
  }
  return refuse(Verdict::password_rejected);
}

CommandResult CommandExecutor::apply(const ResetPassword& command) {
  const auto link = store_.access.link(command.link, now_ms());
  const auto account = link ? store_.accounts.find(link->reset_account) : std::nullopt;
  if (!account) {
    return refuse(Verdict::no_such_link);
  }
  if (!store_.login_policy.get().allows_password(account->id)) {
    return refuse(Verdict::passwords_disabled);
  }
  // Undo what someone who knew the old password may have done: linking their own single sign-on identity, or
  // blocking the authenticator app by entering wrong codes.
  if (!account->password_version.is_none()) {
    store_.sso.unlink(account->id);
  }
  store_.factors.erase_wrong_codes(account->id);
  store_.accounts.set_password(account->id, account->password_version.next(), command.new_password_hash);
  store_.access.erase_links_of(account->id);
  store_.failed_logins.add_known_address(account->id, command.origin.network, position_);
  store_.failed_logins.erase_failures(login_name_key(account->name), command.origin.network);
  end_all_sessions(account->id, {});
  append_audit_entry(AuditAction::reset_password, account->id, account->id, link->id);
  return done({});
}

CommandResult CommandExecutor::apply(const EndSessions& command) {
  const AccountId actor = actor_of(command);
  const auto account = command.target ? store_.find(*command.target) : store_.accounts.find(actor);
  if (!account) {
    return refuse(Verdict::no_such_account);
  }
  if (account->id != actor && !may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  if (store_.is_bot(account->id)) {
    return refuse(Verdict::not_for_bots);
  }
  if (account->id == actor && store_.login_policy.get().max_session_hours != 0 &&
      !is_recent_login(*command.principal)) {
    return refuse(Verdict::recent_login_needed);
  }
  const auto sessions = store_.sessions.of_account(account->id);
  if (command.session) {
    const auto session = std::ranges::find(sessions, *command.session,
                                           [](const SessionRow& row) { return session_id_of(row.hash); });
    if (session == sessions.end()) {
      return refuse(Verdict::no_such_session);
    }
    erase_session(*session);
    emit_sessions_ended(account->id, {session->hash}, {});
  } else {
    end_all_sessions(account->id, command.principal.value_or(Principal{}).session);
  }
  if (store_.sessions.of_account(account->id).size() < sessions.size()) {
    append_audit_entry(AuditAction::ended_sessions, actor, account->id);
  }
  return done(actor);
}

CommandResult CommandExecutor::apply(const SetRegistration& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  if (store_.access.registration() != command.registration) {
    store_.access.set_registration(command.registration);
    append_audit_entry(action_of(command.registration), actor_of(command), {});
  }
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const SetChatName& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  store_.access.set_chat_name(command.name);
  if (has_format(StateFormat::v6_cluster_records)) {
    append_audit_entry(AuditAction::set_chat_name, actor_of(command), AccountId());
  }
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const MakeLink& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  LinkRow link{.id = LinkId(position_.value()),
               .creator = actor_of(command),
               .expires_ms = now_ms() + command.days * kLinkDay_ms,
               .expires_at_unix_ms = wall_unix_ms() + command.days * kLinkDay_ms,
               .uses_left = command.uses};
  if (command.reset_account) {
    const auto account = store_.find(*command.reset_account);
    if (!account) {
      return refuse(Verdict::no_such_account);
    }
    if (store_.is_bot(account->id)) {
      return refuse(Verdict::not_for_bots);
    }
    if (store_.access.standing(account->id) == Standing::disabled) {
      return refuse(Verdict::account_disabled);
    }
    // An admin may not create a reset link for their own account. Otherwise a stolen session token would be
    // enough to change that account's password.
    if (account->id == link.creator) {
      return refuse(Verdict::targets_own_account);
    }
    link.reset_account = account->id;
  } else if (store_.access.registration() == Registration::closed) {
    return refuse(Verdict::registration_closed);
  }
  if (!may_invite_to_all(command.rooms, link.creator)) {
    return refuse(Verdict::no_such_room);
  }
  if (store_.access.links(now_ms()).size() >= base::kMaxLinks) {
    return refuse(Verdict::too_many_links);
  }
  store_.access.insert_link(link, command.hash, command.rooms);
  append_audit_entry(
      command.reset_account ? AuditAction::created_reset_link : AuditAction::created_invitation, link.creator,
      link.reset_account, link.id);
  CommandResult result = done(link.creator);
  result.account_name = store_.name_of(link.creator);
  result.session_expires_at_unix_ms = link.expires_at_unix_ms;
  return result;
}

CommandResult CommandExecutor::apply(const RevokeLink& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const auto links = store_.access.links(now_ms());
  const auto link = std::ranges::find(links, command.link, &LinkRow::id);
  if (link == links.end()) {
    return refuse(Verdict::no_such_link);
  }
  store_.access.erase_link(link->id);
  append_audit_entry(AuditAction::revoked_link, actor_of(command), link->reset_account, link->id);
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const SetStanding& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const auto account = store_.find(command.target);
  if (!account) {
    return refuse(Verdict::no_such_account);
  }
  if (command.standing == Standing::admin && store_.is_bot(account->id)) {
    return refuse(Verdict::not_for_bots);
  }
  // Admins cannot change their own status, so an admin who runs this command remains an admin. At least one
  // admin is therefore left after such a command. This holds even if two admins demote each other at the same
  // time, because the second command fails may_administer() above.
  if (account->id == actor_of(command)) {
    return refuse(Verdict::targets_own_account);
  }
  if (const Standing before = store_.access.standing(account->id); before != command.standing) {
    if (const Verdict verdict = check_may_lose_admin_rights(account->id); verdict != Verdict::done) {
      return refuse(verdict);
    }
    set_standing(account->id, command.standing);
    if (before == Standing::disabled || command.standing == Standing::disabled) {
      queue_account_tasks(account->id);
    }
    if (command.standing == Standing::disabled) {
      end_all_sessions(account->id, {});
    }
    append_audit_entry(action_of(command.standing), actor_of(command), account->id);
  }
  return done(actor_of(command));
}

}  // namespace parley::chat
