// Applies the commands for accounts, sessions and profiles, and AnnounceNode.
#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult Turn::apply(const CreateAccount& command) {
  // Check this first, so that a caller who may not register cannot find out which names are taken.
  const auto invitation = store_.access.admit(command.invitation, now_ms());
  if (!invitation) {
    return refuse(invitation.error());
  }
  if (store_.accounts.find_alive(command.name)) {
    return refuse(Verdict::name_taken);
  }
  const AccountRow account{.id = AccountId(position_.value()),
                           .name = command.name,
                           .alive = true,
                           .created_at_unix_ms = wall_unix_ms(),
                           .password_version = PasswordVersion(1)};
  // The first account becomes the admin.
  if (store_.accounts.names_from({}, {}, 1).empty()) {
    store_.access.set_standing(account.id, Standing::admin);
  }
  store_.accounts.insert(account, command.password_hash);
  if (*invitation) {
    store_.access.use_link(**invitation);
  }
  audit(Action::registered, account.id, account.id, invitation->value_or(LinkRow{}).id);
  return open_session(account, command.session);
}

CommandResult Turn::apply(const LogIn& command) {
  const auto account = store_.accounts.find(command.account);
  if (const Verdict verdict = judge_password(account, command.checked); verdict != Verdict::done) {
    return refuse(verdict);
  }
  if (store_.access.standing(account->id) == Standing::disabled) {
    return refuse(Verdict::account_disabled);
  }
  audit(Action::logged_in, account->id, account->id);
  return open_session(*account, command.session);
}

Verdict Turn::judge_password(const std::optional<AccountRow>& account, PasswordVersion checked) {
  if (account && origin_ != nullptr &&
      store_.guess_budget(key_of_name(account->name), account->id, *origin_).spent_until_unix_ms) {
    return Verdict::too_many_guesses;
  }
  return account && account->alive && account->password_version == checked ? Verdict::done
                                                                           : Verdict::password_changed;
}

CommandResult Turn::open_session(const AccountRow& account, const SessionHash& hash) {
  CommandResult result = done(account.id);
  result.account_name = account.name;
  result.created_at_unix_ms = account.created_at_unix_ms;
  result.session_expires_at_unix_ms = wall_unix_ms() + base::kSessionLifetime_ms;
  if (const auto there = store_.sessions.find(hash)) {
    // A node used the same token in two commands. The token stays with the account that it was first used
    // for.
    return there->account == account.id ? result : refuse(Verdict::password_changed);
  }
  // If the account is at its limit of sessions, end the sessions that would expire first.
  const auto sessions = store_.sessions.of(account.id);
  for (std::size_t i = 0; i + base::kMaxSessionsPerAccount <= sessions.size(); ++i) {
    erase_session(sessions[i]);
    end_sessions(account.id, {sessions[i].hash}, {});
  }
  store_.sessions.insert({.position = position_,
                          .hash = hash,
                          .account = account.id,
                          .created_ms = now_ms(),
                          .expires_ms = now_ms() + base::kSessionLifetime_ms});
  if (origin_ != nullptr) {
    store_.guesses.note_home(account.id, origin_->network, position_);
    store_.access.insert_device(hash, {wall_unix_ms(), origin_->address, origin_->device});
  }
  return result;
}

std::size_t Turn::erase_session(const SessionRow& session) {
  store_.sessions.erase(session);
  return 1 + store_.access.erase_device(session.hash);
}

void Turn::end_all_sessions(AccountId account, const SessionHash& kept) {
  for (const SessionRow& session : store_.sessions.of(account)) {
    if (session.hash != kept) {
      erase_session(session);
    }
  }
  end_sessions(account, {}, kept);
}

CommandResult Turn::apply(const RenewSession& command) {
  if (!is_authorized(command.authority)) {
    return refuse(Verdict::session_ended);
  }
  SessionRow session = *store_.sessions.find(command.authority.session);
  if (session.is_renewable(now_ms())) {
    store_.sessions.erase(session);
    session.position = position_;  // This keeps the sessions' positions in order of expiry.
    session.expires_ms = now_ms() + base::kSessionLifetime_ms;
    store_.sessions.insert(session);
  }
  return done(session.account);
}

CommandResult Turn::apply(const LogOut& command) {
  if (const auto session = store_.sessions.find(command.authority.session)) {
    erase_session(*session);
  }
  audit(Action::logged_out, command.authority.account, command.authority.account);
  end_sessions(command.authority.account, {command.authority.session}, {});
  return done(command.authority.account);
}

CommandResult Turn::apply(const ChangePassword& command) {
  const auto account = store_.accounts.find(command.authority.account);
  if (const Verdict verdict = judge_password(account, command.checked); verdict != Verdict::done) {
    return refuse(verdict);
  }
  store_.accounts.set_password(account->id, account->password_version.next(), command.new_password_hash);
  store_.access.erase_links_of(account->id);
  end_all_sessions(account->id, command.authority.session);
  audit(Action::changed_password, account->id, account->id);
  return done(account->id);
}

// The deletion takes effect at once, because all queries omit the messages that a deleted account received.
// Later Sweep commands delete the rows.
CommandResult Turn::apply(const DeleteAccount& command) {
  const auto account = store_.accounts.find(command.authority.account);
  if (const Verdict verdict = judge_password(account, command.checked); verdict != Verdict::done) {
    return refuse(verdict);
  }
  // The last admin may be deleted if it is the only account, because the next account to register becomes the
  // admin.
  if (is_last_admin(account->id) && store_.accounts.names_from({}, {}, 2).size() > 1) {
    return refuse(Verdict::last_admin);
  }
  store_.accounts.mark_gone(account->id);
  store_.guesses.erase_homes(account->id);
  store_.profiles.erase(account->id);
  store_.files.release(holder(account->id), now_ms());
  set_standing(account->id, Standing::member);
  queue_account_tasks(account->id);
  end_all_sessions(account->id, {});
  audit(Action::deleted_account, account->id, account->id);
  Deletion deletion{.account = account->id, .told_all = false, .after_peer = {}};
  deletion.told_all = tell_peers(deletion);
  if (deletion.told_all) {
    deletion.after_peer = {};
  }
  store_.accounts.put_deletion(deletion);
  return done(account->id);
}

bool Turn::tell_peers(Deletion& deletion) {
  const auto members =
      store_.conversations.of(deletion.account, deletion.after_peer, limits_.max_peers_told_at_once);
  std::vector<AccountId> told;
  for (const MemberRow& member : members) {
    deletion.after_peer = member.peer;
    if (store_.is_alive(member.peer)) {
      told.push_back(member.peer);
    }
  }
  if (!told.empty()) {
    record({.author = deletion.account, .what = EventRecord::Gone{std::move(told)}});
  }
  return members.size() < limits_.max_peers_told_at_once;
}

CommandResult Turn::apply(const SetProfile& command) {
  const ProfileRow before = store_.profiles.find(command.authority.account);
  const FoldedName name = command.display_name.value_or(FoldedName{before.display_name, before.key});
  const ProfileRow after{name.shown, name.key, command.about.value_or(before.about)};
  if (after == before) {
    return done(command.authority.account);
  }
  store_.profiles.put(command.authority.account, after);
  return done(command, EventRecord::OfProfile{});
}

CommandResult Turn::apply(const AnnounceNode& command) {
  store_.nodes.put(command);
  return done({});
}

}  // namespace parley::chat
