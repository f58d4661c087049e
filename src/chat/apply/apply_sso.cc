// Applies the commands for single sign-on. An identity is never matched to an account by name or e-mail
// address, because many providers let their users choose those freely.
#include <utility>
#include <vector>

#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const SetSsoProvider& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  if (command.provider) {
    store_.sso.put_provider(position_, *command.provider);
    append_audit_entry(AuditAction::set_sso_provider, actor_of(command), {});
  } else if (!store_.login_policy.get().allows_password({})) {
    return refuse(Verdict::passwords_disabled);
  } else if (store_.sso.provider()) {
    store_.sso.erase_provider();
    append_audit_entry(AuditAction::removed_sso_provider, actor_of(command), {});
  }
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const LogInWithSso& command) {
  const auto provider = store_.sso.provider();
  if (!provider || provider->version != command.provider_version) {
    return refuse(Verdict::login_expired);
  }
  const std::string& issuer = provider->settings.issuer;
  const LinkRow link =
      command.link ? store_.access.link(*command.link, now_ms()).value_or(LinkRow()) : LinkRow();
  AccountId account = store_.sso.account_of(issuer, command.subject);
  AuditEntry entry{.action = AuditAction::logged_in_with_sso};
  if (!link.reset_account.is_none()) {
    if (!account.is_none() && account != link.reset_account) {
      return refuse(Verdict::identity_taken);
    }
    // A reset link stands in for the password only. Single sign-on asks for no second factor, so linking a
    // new identity here would bypass the account's second factor.
    if (account.is_none() && !store_.factors.of_account(link.reset_account).empty()) {
      return refuse(Verdict::link_needs_login);
    }
    account = link.reset_account;
    store_.sso.link(account, issuer, command.subject);
    store_.access.erase_links_of(account);
    // The reason for the reset may be that the account's password was stolen, so remove the password. The
    // emergency admin keeps its password, to be able to log in without the provider.
    if (account != store_.login_policy.get().emergency_admin) {
      store_.accounts.set_password(account, {}, "");
    }
    end_all_sessions(account, {});
    entry = {.action = AuditAction::linked_sso};
  } else if (account.is_none()) {
    const auto created = register_with_sso(command, provider->settings);
    if (!created) {
      return refuse(created.error());
    }
    account = *created;
    entry = {.action = AuditAction::registered, .link = link.id};
  } else if (!store_.is_active(account)) {
    return refuse(Verdict::account_disabled);
  }
  // A command can add only one audit entry, and a change of admin rights matters most.
  if (const auto change = follow_admin_rule(account, command.is_admin)) {
    entry = {.action = *change};
  }
  append_audit_entry(entry.action, account, account, entry.link);
  return open_session(*store_.accounts.find(account), command.session, now_ms(),
                      SessionDeadline{.at_ms = now_ms() + provider->settings.session_hours * kSessionHour_ms,
                                      .is_from_sso = true});
}

std::expected<AccountId, Verdict> CommandExecutor::register_with_sso(const LogInWithSso& command,
                                                                     const SsoProvider& provider) {
  // Refuse an unknown or expired link. It may have been a reset link for an existing account, and registering
  // would then give the person a second account.
  if (command.link && !store_.access.link(*command.link, now_ms())) {
    return std::unexpected(Verdict::no_such_link);
  }
  const auto invitation = store_.access.check_registration(command.link, now_ms());
  const bool needs_invitation = !provider.skips_invitation && provider.admission_rule.empty();
  if (!invitation && (needs_invitation || invitation.error() != Verdict::invitation_needed)) {
    return std::unexpected(invitation.error());
  }
  if (command.name.empty() || store_.accounts.find_alive(command.name)) {
    return std::unexpected(Verdict::name_taken);
  }
  const bool is_first = store_.count_people(1) == 0;
  const AccountId account = register_account(command.name, {}, invitation.value_or(std::nullopt)).id;
  if (is_first && !command.is_admin.has_value()) {
    store_.access.set_standing(account, Standing::admin);
  }
  if (!command.display_name.shown.empty()) {
    store_.profiles.put(account, {command.display_name.shown, command.display_name.key, {}});
  }
  store_.sso.link(account, provider.issuer, command.subject);
  return account;
}

std::optional<AuditAction> CommandExecutor::follow_admin_rule(AccountId account,
                                                              std::optional<bool> is_admin) {
  const bool was_admin = store_.access.standing(account) == Standing::admin;
  if (is_admin.value_or(was_admin) == was_admin || check_may_lose_admin_rights(account) != Verdict::done) {
    return std::nullopt;
  }
  set_standing(account, was_admin ? Standing::member : Standing::admin);
  return was_admin ? AuditAction::made_member_by_sso : AuditAction::made_admin_by_sso;
}

std::expected<AccountId, Verdict> CommandExecutor::account_to_link(const SetSsoIdentity& command,
                                                                   Position provider_version) {
  if (command.target) {
    return other_person_to_administer(command.principal, *command.target);
  }
  const AccountId account = command.principal->account;
  if (!is_recent_login(*command.principal)) {
    return std::unexpected(Verdict::recent_login_needed);
  }
  if (!command.subject.empty()) {
    if (command.provider_version != provider_version) {
      return std::unexpected(Verdict::login_expired);
    }
    return account;
  }
  // Users may unlink their own account only if they can still log in afterwards.
  if (store_.accounts.find(account)->password_version.is_none()) {
    return std::unexpected(Verdict::no_password);
  }
  if (!store_.login_policy.get().allows_password(account)) {
    return std::unexpected(Verdict::passwords_disabled);
  }
  return account;
}

CommandResult CommandExecutor::apply(const SetSsoIdentity& command) {
  // Unlinking needs no configured provider, because the account may still be linked to an earlier provider.
  const StoredProvider provider = store_.sso.provider().value_or(StoredProvider());
  if (provider.version.is_none() && !command.subject.empty()) {
    return refuse(Verdict::sso_not_configured);
  }
  const auto account = account_to_link(command, provider.version);
  if (!account) {
    return refuse(account.error());
  }
  const std::string& issuer = provider.settings.issuer;
  if (!command.subject.empty() && store_.sso.subject_of(*account, issuer) == command.subject) {
    return done(actor_of(command));
  }
  if (command.subject.empty()) {
    store_.sso.unlink(*account);
  } else if (store_.sso.account_of(issuer, command.subject).is_none()) {
    store_.sso.link(*account, issuer, command.subject);
    if (store_.accounts.find(*account)->password_version.is_none()) {
      // Revoke the unused reset link of an unclaimed account, so that someone else who has that link cannot
      // take over the account.
      store_.access.erase_links_of(*account);
    }
  } else {
    return refuse(Verdict::identity_taken);
  }
  std::vector<SessionHash> ended;
  for (const SessionRow& session : store_.sessions.of_account(*account)) {
    if (store_.login_policy.deadline(session.hash).value_or(SessionDeadline()).is_from_sso) {
      erase_session(session);
      ended.push_back(session.hash);
    }
  }
  if (!ended.empty()) {
    emit_sessions_ended(*account, std::move(ended), {});
  }
  append_audit_entry(command.subject.empty() ? AuditAction::unlinked_sso : AuditAction::linked_sso,
                     actor_of(command), *account);
  return done(actor_of(command));
}

}  // namespace parley::chat
