// Applies the commands that add and remove second factors and recovery codes.
#include <algorithm>

#include "chat/apply/command_executor.h"

namespace parley::chat {

std::expected<AccountId, Verdict> CommandExecutor::account_to_enroll(const AddSecondFactor& command) {
  if (command.principal) {
    if (!is_recent_login(*command.principal)) {
      return std::unexpected(Verdict::recent_login_needed);
    }
    return command.principal->account;
  }
  // A login ticket proves only that the caller knows the password. The ticket may therefore be used to add a
  // second factor only if the account has no second factor yet.
  const auto ticket = store_.factors.find_ticket(*command.ticket, now_ms());
  if (!ticket || !ticket->approver.is_none() || !store_.factors.of_account(ticket->account).empty()) {
    return std::unexpected(Verdict::login_expired);
  }
  if (!store_.login_policy.get().allows_password(ticket->account)) {
    return std::unexpected(Verdict::passwords_disabled);
  }
  return ticket->account;
}

CommandResult CommandExecutor::apply(const AddSecondFactor& command) {
  const auto id = account_to_enroll(command);
  if (!id) {
    return refuse(id.error());
  }
  const AccountRow account = *store_.accounts.find(*id);
  if (account.password_version.is_none()) {
    return refuse(Verdict::no_password);
  }
  // A new factor replaces the stored factor that has the same credential id. All authenticator apps have an
  // empty credential id, so a new app replaces the old app.
  const std::vector<StoredFactor> factors = store_.factors.of_account(*id);
  const auto replaced = std::ranges::find(factors, command.factor.credential_id,
                                          [](const StoredFactor& row) { return row.factor.credential_id; });
  const auto same_kind_count = std::ranges::count(factors, command.factor.kind,
                                                  [](const StoredFactor& row) { return row.factor.kind; });
  // A first factor must come with recovery codes. The command has none if the account had another factor
  // when the enrollment began. If that factor has since been removed, the user must start again.
  if (factors.empty() && command.recovery_hashes.empty()) {
    return refuse(Verdict::login_expired);
  }
  if (replaced != factors.end()) {
    store_.factors.erase(replaced->id);
  } else if (same_kind_count >= kMaxPasskeys) {
    return refuse(Verdict::too_many_passkeys);
  }
  store_.factors.insert(*id, {FactorId(position_.value()), wall_unix_ms(), command.factor});
  store_.factors.erase_wrong_codes(*id);
  if (!command.recovery_hashes.empty()) {
    store_.factors.set_recovery_codes(*id, command.recovery_hashes);
  }
  // A new account's session has a deadline for adding a required second factor. Remove that deadline now.
  for (const SessionRow& session : store_.sessions.of_account(*id)) {
    if (const auto deadline = store_.login_policy.deadline(session.hash);
        deadline && !deadline->is_from_sso) {
      store_.login_policy.erase_deadline(session.hash);
    }
  }
  append_audit_entry(AuditAction::added_second_factor, *id, *id);
  if (!command.ticket) {
    return done(*id);
  }
  store_.factors.erase_ticket(*command.ticket);
  return open_session(account, *command.session, now_ms());
}

CommandResult CommandExecutor::apply(const RemoveSecondFactors& command) {
  const AccountId actor = actor_of(command);
  if (command.target) {
    const auto account = other_person_to_administer(command.principal, *command.target);
    if (!account) {
      return refuse(account.error());
    }
    store_.factors.erase_all(*account);
    end_all_sessions(*account, {});
    append_audit_entry(AuditAction::reset_second_factors, actor, *account);
    return done(actor);
  }
  if (!is_recent_login(*command.principal)) {
    return refuse(Verdict::recent_login_needed);
  }
  const std::vector<StoredFactor> factors = store_.factors.of_account(actor);
  if (std::ranges::find(factors, command.factor, &StoredFactor::id) == factors.end()) {
    return refuse(Verdict::factor_not_found);
  }
  if (factors.size() > 1) {
    store_.factors.erase(command.factor);
  } else if (store_.login_policy.get().requires_second_factor) {
    return refuse(Verdict::second_factor_required);
  } else {
    store_.factors.erase_all(actor);
  }
  append_audit_entry(AuditAction::removed_second_factor, actor, actor);
  return done(actor);
}

CommandResult CommandExecutor::apply(const SetRecoveryCodes& command) {
  const AccountId account = command.principal.account;
  if (!is_recent_login(command.principal)) {
    return refuse(Verdict::recent_login_needed);
  }
  if (store_.factors.of_account(account).empty()) {
    return refuse(Verdict::factor_not_found);
  }
  store_.factors.set_recovery_codes(account, command.recovery_hashes);
  append_audit_entry(AuditAction::created_recovery_codes, account, account);
  return done(account);
}

}  // namespace parley::chat
