// Applies the commands for accounts, sessions and profiles, and AnnounceNode.
#include <algorithm>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const CreateAccount& command) {
  const LoginPolicy policy = store_.login_policy.get();
  if (!policy.allows_password({})) {
    return refuse(Verdict::passwords_disabled);
  }
  // Check first whether the caller may register, and only then whether the name is free. Otherwise a caller
  // who may not register could find out which names are taken.
  const auto invitation = store_.access.check_registration(command.invitation, now_ms());
  if (!invitation) {
    return refuse(invitation.error());
  }
  if (store_.accounts.find_alive(command.name)) {
    return refuse(Verdict::name_taken);
  }
  // The first person becomes the admin, even if the operator has already created bots.
  const bool is_first = store_.count_people(1) == 0;
  const AccountRow account = register_account(command.name, command.password_hash, *invitation);
  if (is_first) {
    store_.access.set_standing(account.id, Standing::admin);
  }
  append_audit_entry(AuditAction::registered, account.id, account.id, invitation->value_or(LinkRow{}).id);
  std::optional<SessionDeadline> deadline;
  if (policy.requires_second_factor) {
    deadline = {.at_ms = now_ms() + kLoginWindow_ms};
  }
  return open_session(account, command.session, now_ms(), deadline);
}

AccountRow CommandExecutor::register_account(const std::string& name, const std::string& password_hash,
                                             const std::optional<LinkRow>& invitation) {
  AccountRow account{.id = AccountId(position_.value()),
                     .name = name,
                     .alive = true,
                     .created_at_unix_ms = wall_unix_ms(),
                     .password_version = PasswordVersion(password_hash.empty() ? 0 : 1)};
  store_.accounts.insert(account, password_hash);
  queue_joins(account.id, invitation);
  if (invitation) {
    store_.access.use_link(*invitation);
  }
  return account;
}

CommandResult CommandExecutor::apply(const LogIn& command) {
  const auto account = store_.accounts.find(command.account);
  if (const Verdict verdict = recheck_password(account, command.checked_version); verdict != Verdict::done) {
    return refuse(verdict);
  }
  if (store_.access.standing(account->id) == Standing::disabled) {
    return refuse(Verdict::account_disabled);
  }
  const LoginPolicy policy = store_.login_policy.get();
  if (!policy.allows_password(account->id)) {
    return refuse(Verdict::passwords_disabled);
  }
  if (policy.requires_second_factor || !store_.factors.of_account(account->id).empty()) {
    // The command's token becomes a login ticket, which the client must exchange for a session.
    store_.factors.insert_ticket(position_, {command.session.bytes},
                                 {account->id, now_ms() + kLoginWindow_ms});
    return refuse(Verdict::second_factor_needed);
  }
  append_audit_entry(AuditAction::logged_in, account->id, account->id);
  return open_session(*account, command.session, now_ms());
}

Verdict CommandExecutor::recheck_password(const std::optional<AccountRow>& account,
                                          PasswordVersion checked_version) {
  if (account && origin_ != nullptr &&
      store_.login_limit_status(login_name_key(account->name), account->id, *origin_).blocked_until_unix_ms) {
    return Verdict::too_many_failed_logins;
  }
  return account && account->alive && account->password_version == checked_version
             ? Verdict::done
             : Verdict::password_rejected;
}

CommandResult CommandExecutor::open_session(const AccountRow& account, const SessionHash& hash,
                                            std::int64_t logged_in_ms,
                                            const std::optional<SessionDeadline>& deadline) {
  CommandResult result = done(account.id);
  result.account_name = account.name;
  result.created_at_unix_ms = account.created_at_unix_ms;
  result.session_expires_at_unix_ms = wall_unix_ms() + base::kSessionLifetime_ms;
  if (const auto existing = store_.sessions.find(hash)) {
    // An earlier command has already opened a session with the same token. Report success if that session
    // belongs to this account. Otherwise refuse, because a token must never belong to two accounts.
    return existing->account == account.id ? result : refuse(Verdict::password_rejected);
  }
  // If the account is at its limit of sessions, end those that were opened or renewed longest ago.
  const auto sessions = store_.sessions.of_account(account.id);
  for (std::size_t i = 0; i + base::kMaxSessionsPerAccount <= sessions.size(); ++i) {
    erase_session(sessions[i]);
    emit_sessions_ended(account.id, {sessions[i].hash}, {});
  }
  store_.sessions.insert({.position = position_,
                          .hash = hash,
                          .account = account.id,
                          .created_ms = logged_in_ms,
                          .expires_ms = now_ms() + base::kSessionLifetime_ms});
  store_.login_policy.clear_cache();
  if (deadline) {
    store_.login_policy.put_deadline(hash, *deadline);
  }
  const std::int64_t until_forced_end_ms = store_.login_policy.forced_end_ms(hash, logged_in_ms) - now_ms();
  result.session_expires_at_unix_ms =
      wall_unix_ms() + std::min(base::kSessionLifetime_ms, until_forced_end_ms);
  if (origin_ != nullptr) {
    store_.failed_logins.add_known_address(account.id, origin_->network, position_);
    store_.access.insert_device(hash, {wall_unix_ms(), origin_->address, origin_->device});
  }
  return result;
}

std::size_t CommandExecutor::erase_session(const SessionRow& session) {
  store_.sessions.erase(session);
  const std::size_t devices = store_.access.erase_device(session.hash);
  const std::size_t subscriptions = erase_subscription_of(session.hash);
  const std::size_t deadlines = store_.login_policy.erase_deadline(session.hash);
  return 1 + devices + subscriptions + deadlines;
}

void CommandExecutor::end_all_sessions(AccountId account, const SessionHash& kept) {
  for (const SessionRow& session : store_.sessions.of_account(account)) {
    if (session.hash != kept) {
      erase_session(session);
    }
  }
  store_.factors.erase_tickets(account);
  emit_sessions_ended(account, {}, kept);
}

CommandResult CommandExecutor::apply(const RenewSession& command) {
  if (!is_authorized(command.principal)) {
    return refuse(Verdict::session_ended);
  }
  if (!has_session(command.principal)) {
    return done(command.principal.account);  // The principal is a bot, and a bot's token never expires.
  }
  SessionRow session = *store_.sessions.find(command.principal.session);
  if (session.is_renewable(now_ms())) {
    store_.sessions.erase(session);
    // The table is keyed by position, and must stay in order of expiry. The renewed session now expires last,
    // so give it the current position, which moves it to the end of the table.
    session.position = position_;
    session.expires_ms = now_ms() + base::kSessionLifetime_ms;
    store_.sessions.insert(session);
    store_.login_policy.clear_cache();
  }
  return done(session.account);
}

CommandResult CommandExecutor::apply(const LogOut& command) {
  if (const auto session = store_.sessions.find(command.principal.session)) {
    erase_session(*session);
  }
  append_audit_entry(AuditAction::logged_out, command.principal.account, command.principal.account);
  emit_sessions_ended(command.principal.account, {command.principal.session}, {});
  return done(command.principal.account);
}

CommandResult CommandExecutor::apply(const ChangePassword& command) {
  const auto account = store_.accounts.find(command.principal.account);
  if (const Verdict verdict = recheck_password(account, command.checked_version); verdict != Verdict::done) {
    return refuse(verdict);
  }
  store_.accounts.set_password(account->id, account->password_version.next(), command.new_password_hash);
  store_.access.erase_links_of(account->id);
  store_.factors.erase_wrong_codes(account->id);
  end_all_sessions(account->id, command.principal.session);
  append_audit_entry(AuditAction::changed_password, account->id, account->id);
  return done(account->id);
}

CommandResult CommandExecutor::apply(const DeleteAccount& command) {
  const auto account = store_.accounts.find(command.principal.account);
  if (const Verdict verdict = recheck_password(account, command.checked_version); verdict != Verdict::done) {
    return refuse(verdict);
  }
  // The last admin may be deleted if no other person has an account, because the next person to register
  // becomes the admin.
  const Verdict verdict = check_may_lose_admin_rights(account->id);
  if (verdict != Verdict::done && (verdict != Verdict::last_admin || store_.count_people(2) > 1)) {
    return refuse(verdict);
  }
  delete_account(account->id, account->id);
  return done(account->id);
}

// This function does not delete the direct messages that the account received. Later Sweep commands delete
// their rows. Users still see the effect at once, because queries omit the direct messages whose recipient is
// deleted.
void CommandExecutor::delete_account(AccountId account, AccountId actor, AuditAction action) {
  store_.accounts.mark_deleted(account);
  store_.failed_logins.erase_known_addresses(account);
  store_.profiles.erase(account);
  store_.factors.erase_all(account);
  store_.sso.unlink(account);
  store_.send_budgets.erase(BudgetOwner(account.value()));
  store_.files.release_uses(holder(account), now_ms());
  set_standing(account, Standing::member);
  queue_account_tasks(account);
  if (has_format(StateFormat::v5_activity)) {
    store_.tasks.put({.kind = TaskKind::erase_preferences, .subject = account.value()});
  }
  end_all_sessions(account, {});
  append_audit_entry(action, actor, account);
  AccountDeletion deletion{.account = account, .has_notified_all = false, .after_peer = {}};
  deletion.has_notified_all = notify_peers_of_deletion(deletion);
  if (deletion.has_notified_all) {
    deletion.after_peer = {};
  }
  store_.accounts.put_deletion(deletion);
}

bool CommandExecutor::notify_peers_of_deletion(AccountDeletion& deletion) {
  const auto members = store_.conversations.of_account(deletion.account, deletion.after_peer,
                                                       limits_.max_peers_notified_at_once);
  std::vector<AccountId> peers_to_notify;
  for (const DirectConversationRow& member : members) {
    deletion.after_peer = member.peer;
    if (store_.is_alive(member.peer)) {
      peers_to_notify.push_back(member.peer);
    }
  }
  if (!peers_to_notify.empty()) {
    record_event({.author = deletion.account,
                  .payload = EventRecord::AccountDeletedPayload{std::move(peers_to_notify)}});
  }
  return members.size() < limits_.max_peers_notified_at_once;
}

CommandResult CommandExecutor::apply(const SetProfile& command) {
  const ProfileRow before = store_.profiles.find(command.principal.account);
  const NormalizedName name = command.display_name.value_or(NormalizedName{before.display_name, before.key});
  const ProfileRow after{name.shown, name.key, command.about.value_or(before.about)};
  if (after == before) {
    return done(command.principal.account);
  }
  store_.profiles.put(command.principal.account, after);
  return done(command, EventRecord::ProfilePayload{});
}

CommandResult CommandExecutor::apply(const AnnounceNode& command) {
  store_.nodes.put(command);
  return done({});
}

}  // namespace parley::chat
