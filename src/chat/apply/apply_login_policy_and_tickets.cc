// Applies the commands that set the login policy, and that exchange a login ticket for a session.
#include <algorithm>

#include "chat/apply/command_executor.h"

namespace parley::chat {

bool CommandExecutor::is_recent_login(const Principal& principal) {
  const auto session = store_.sessions.find(principal.session);
  const auto device = store_.access.device(principal.session);
  // Cluster time can fall behind when an idle cluster changes its leader, and an old login would then look
  // recent. Therefore check the wall time too.
  return session && now_ms() - session->created_ms < kLoginWindow_ms &&
         (!device || wall_unix_ms() - device->at_unix_ms < kLoginWindow_ms);
}

// Returns the `target` account of an admin's command that changes how a person logs in, for example by
// removing their second factors. The target must not be the admin's own account. Changing one's own way of
// logging in normally needs a recent login, but an admin's command does not need one. So if admins could
// target themselves, a stolen session token of an admin would be enough to change how that admin logs in.
std::expected<AccountId, Verdict> CommandExecutor::other_person_to_administer(
    const std::optional<Principal>& principal, const AccountRef& target) {
  if (!may_administer(principal)) {
    return std::unexpected(Verdict::not_admin);
  }
  const auto account = store_.find(target);
  if (!account) {
    return std::unexpected(Verdict::no_such_account);
  }
  if (store_.is_bot(account->id)) {
    return std::unexpected(Verdict::not_for_bots);
  }
  if (principal && principal->account == account->id) {
    return std::unexpected(Verdict::targets_own_account);
  }
  return account->id;
}

CommandResult CommandExecutor::apply(const SetLoginPolicy& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const LoginPolicy before = store_.login_policy.get();
  LoginPolicy policy = before;
  policy.requires_second_factor = command.requires_second_factor.value_or(before.requires_second_factor);
  policy.max_session_hours = command.max_session_hours.value_or(before.max_session_hours);
  if (before.max_session_hours == 0 && policy.max_session_hours != 0) {
    policy.limited_since_ms = now_ms();
  }
  if (command.emergency_admin && command.emergency_admin->empty()) {
    policy.emergency_admin = {};
  } else if (command.emergency_admin) {
    if (!store_.sso.provider()) {
      return refuse(Verdict::sso_not_configured);
    }
    const auto admin = store_.accounts.find_alive(*command.emergency_admin);
    if (!admin || admin->password_version.is_none() || store_.access.standing(admin->id) != Standing::admin) {
      return refuse(Verdict::invalid_emergency_admin);
    }
    policy.emergency_admin = admin->id;
  }
  if (policy != before) {
    store_.login_policy.put(policy);
    append_audit_entry(AuditAction::set_login_policy, actor_of(command), {});
  }
  return done(actor_of(command));
}

// An account's login tickets are erased when the account is deleted or disabled, and when its password
// changes. If the ticket still exists, none of this has happened since the ticket was issued, so this
// function need not check for those changes.
CommandResult CommandExecutor::apply(const CompleteLogin& command) {
  const auto ticket = store_.factors.find_ticket(command.ticket, now_ms());
  if (!ticket) {
    return refuse(Verdict::login_expired);
  }
  std::int64_t logged_in_ms = now_ms();
  std::optional<SessionDeadline> deadline;
  if (ticket->approver.is_none()) {
    if (!store_.login_policy.get().allows_password(ticket->account)) {
      return refuse(Verdict::passwords_disabled);
    }
    if (const Verdict verdict = use_second_factor(ticket->account, command); verdict != Verdict::done) {
      return refuse(verdict);
    }
    store_.factors.erase_wrong_codes(ticket->account);
  } else {
    // The new session inherits the approver's login time and deadline. Otherwise a chain of device logins
    // could extend one login forever.
    const auto approver = store_.sessions.find(ticket->approver);
    if (!approver) {
      return refuse(Verdict::login_expired);
    }
    logged_in_ms = approver->created_ms;
    deadline = store_.login_policy.deadline(approver->hash);
  }
  store_.factors.erase_ticket(command.ticket);
  append_audit_entry(command.recovery_hash.empty() ? AuditAction::logged_in : AuditAction::used_recovery_code,
                     ticket->account, ticket->account);
  return open_session(*store_.accounts.find(ticket->account), command.session, logged_in_ms, deadline);
}

// After too many wrong codes, the account's authenticator app is blocked for a while. Recovery codes and
// passkeys are never blocked, because they cannot be guessed. The user can thus still log in with them while
// an attacker who knows the password is guessing the app's codes.
Verdict CommandExecutor::use_second_factor(AccountId account, const CompleteLogin& command) {
  if (!command.recovery_hash.empty()) {
    return store_.factors.use_recovery_code(account, command.recovery_hash) ? Verdict::done
                                                                            : Verdict::wrong_code;
  }
  const std::vector<StoredFactor> factors = store_.factors.of_account(account);
  const auto used = std::ranges::find(factors, command.factor, &StoredFactor::id);
  if (used != factors.end() && used->factor.kind == FactorKind::passkey) {
    // A signature count that does not rise indicates a cloned key. This check is skipped while the stored
    // count is 0, because a passkey without a counter, such as a typical synced passkey, always reports 0.
    if (used->factor.counter != 0 && command.counter <= used->factor.counter) {
      return Verdict::passkey_rejected;
    }
    store_.factors.set_counter(used->id, command.counter);
    return Verdict::done;
  }
  WrongCodes wrong = store_.factors.wrong_codes(account);
  if (wrong.blocked_until_ms > now_ms()) {
    return Verdict::too_many_wrong_codes;
  }
  if (used == factors.end()) {
    ++wrong.count;
    if (wrong.count >= kWrongCodesBeforeBlock) {
      wrong.blocked_until_ms = now_ms() + (kFirstCodeBlock_ms << std::min(
                                               wrong.count - kWrongCodesBeforeBlock, kMaxCodeBlockDoublings));
    }
    store_.factors.put_wrong_codes(account, wrong);
    append_audit_entry(AuditAction::wrong_second_factor, {}, account);
    return Verdict::wrong_code;
  }
  if (command.counter <= used->factor.counter) {
    return Verdict::code_already_used;
  }
  store_.factors.set_counter(used->id, command.counter);
  return Verdict::done;
}

CommandResult CommandExecutor::apply(const ApproveDeviceLogin& command) {
  const AccountId account = command.principal.account;
  if (!is_recent_login(command.principal)) {
    return refuse(Verdict::recent_login_needed);
  }
  if (const auto other = store_.factors.find_ticket(command.ticket, now_ms());
      other && other->account != account) {
    return refuse(Verdict::login_expired);
  }
  store_.factors.insert_ticket(position_, command.ticket,
                               {account, now_ms() + kLoginWindow_ms, command.principal.session});
  append_audit_entry(AuditAction::approved_device_login, account, account);
  return done(account);
}

}  // namespace parley::chat
