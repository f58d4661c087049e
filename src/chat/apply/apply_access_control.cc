// Applies the commands for access control: failed logins, password resets, ending sessions, registration,
// links and an account's status.
#include <algorithm>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

constexpr std::int64_t kLinkDay_ms = 24LL * 3600 * 1000;

AccountId actor_of(const auto& command) { return command.authority.value_or(Authority{}).account; }

Action action_of(Registration way) {
  if (way == Registration::by_invitation) {
    return Action::required_invitations;
  }
  return way == Registration::open ? Action::opened_registration : Action::closed_registration;
}

Action action_of(Standing standing) {
  if (standing == Standing::disabled) {
    return Action::disabled;
  }
  return standing == Standing::admin ? Action::made_admin : Action::made_member;
}

}  // namespace

bool Turn::may_administer(const std::optional<Authority>& who) {
  return !who || store_.access.standing(who->account) == Standing::admin;
}

bool Turn::is_last_admin(AccountId account) {
  return has_format(StateFormat::fourth) && store_.access.standing(account) == Standing::admin &&
         !store_.access.has_admin_besides(account);
}

void Turn::set_standing(AccountId account, Standing standing) {
  store_.access.set_standing(account, standing);
  store_.access.erase_links_of(account);
}

void Turn::audit(Action action, AccountId actor, AccountId subject, LinkId link) {
  const Origin from = origin_ != nullptr ? *origin_ : Origin{};
  store_.audit.append({position_, wall_unix_ms(), action, actor, subject, link, from.address, from.device},
                      limits_.max_audit_entries);
}

CommandResult Turn::apply(const WrongPassword& command) {
  if (store_.guess_budget(command.name, command.account, command.origin).spent_until_unix_ms) {
    return refuse(Verdict::too_many_guesses);
  }
  // Only the first of a network's recent failed logins for a name goes into the audit log.
  if (store_.guesses.insert(position_, command.name, command.origin.network, now_ms())) {
    audit(Action::wrong_password, {}, command.account);
  }
  return refuse(Verdict::password_changed);
}

CommandResult Turn::apply(const ResetPassword& command) {
  const auto link = store_.access.link(command.link, now_ms());
  const auto account = link ? store_.accounts.find(link->resets) : std::nullopt;
  if (!account) {
    return refuse(Verdict::no_such_link);
  }
  store_.accounts.set_password(account->id, account->password_version.next(), command.new_password_hash);
  store_.access.erase_links_of(account->id);
  store_.guesses.note_home(account->id, command.origin.network, position_);
  store_.guesses.forgive(key_of_name(account->name), command.origin.network);
  end_all_sessions(account->id, {});
  audit(Action::reset_password, account->id, account->id, link->id);
  return done({});
}

CommandResult Turn::apply(const EndSessions& command) {
  const AccountId actor = actor_of(command);
  const auto account = command.whom ? store_.find(*command.whom) : store_.accounts.find(actor);
  if (!account) {
    return refuse(Verdict::no_such_account);
  }
  if (account->id != actor && !may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  const auto sessions = store_.sessions.of(account->id);
  if (command.session) {
    const auto session =
        std::ranges::find(sessions, *command.session, [](const SessionRow& row) { return id_of(row.hash); });
    if (session == sessions.end()) {
      return refuse(Verdict::no_such_session);
    }
    erase_session(*session);
    end_sessions(account->id, {session->hash}, {});
  } else {
    end_all_sessions(account->id, command.authority.value_or(Authority{}).session);
  }
  if (store_.sessions.of(account->id).size() < sessions.size()) {
    audit(Action::ended_sessions, actor, account->id);
  }
  return done(actor);
}

CommandResult Turn::apply(const SetRegistration& command) {
  if (!may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  if (store_.access.registration() != command.registration) {
    store_.access.set_registration(command.registration);
    audit(action_of(command.registration), actor_of(command), {});
  }
  return done(actor_of(command));
}

CommandResult Turn::apply(const MakeLink& command) {
  if (!may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  LinkRow link{.id = LinkId(position_.value()),
               .creator = actor_of(command),
               .expires_ms = now_ms() + command.days * kLinkDay_ms,
               .expires_at_unix_ms = wall_unix_ms() + command.days * kLinkDay_ms,
               .uses_left = command.uses};
  if (command.resets) {
    const auto account = store_.find(*command.resets);
    if (!account) {
      return refuse(Verdict::no_such_account);
    }
    if (store_.access.standing(account->id) == Standing::disabled) {
      return refuse(Verdict::account_disabled);
    }
    // A session token alone must not be enough to change the password of its own account.
    if (account->id == link.creator) {
      return refuse(Verdict::own_standing);
    }
    link.resets = account->id;
  } else if (store_.access.registration() == Registration::closed) {
    return refuse(Verdict::registration_closed);
  }
  if (store_.access.links(now_ms()).size() >= base::kMaxLinks) {
    return refuse(Verdict::too_many_links);
  }
  store_.access.insert_link(link, command.hash);
  audit(command.resets ? Action::created_reset_link : Action::created_invitation, link.creator, link.resets,
        link.id);
  CommandResult result = done(link.creator);
  result.account_name = store_.name_of(link.creator);
  result.session_expires_at_unix_ms = link.expires_at_unix_ms;
  return result;
}

CommandResult Turn::apply(const RevokeLink& command) {
  if (!may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  const auto links = store_.access.links(now_ms());
  const auto link = std::ranges::find(links, command.link, &LinkRow::id);
  if (link == links.end()) {
    return refuse(Verdict::no_such_link);
  }
  store_.access.erase_link(link->id);
  audit(Action::revoked_link, actor_of(command), link->resets, link->id);
  return done(actor_of(command));
}

CommandResult Turn::apply(const SetStanding& command) {
  if (!may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  const auto account = store_.find(command.whom);
  if (!account) {
    return refuse(Verdict::no_such_account);
  }
  // Admins cannot change their own status, so the chat keeps an admin even if two admins demote each other.
  if (account->id == actor_of(command)) {
    return refuse(Verdict::own_standing);
  }
  if (const Standing before = store_.access.standing(account->id); before != command.standing) {
    // Only the operator can trigger this refusal, because any other caller is a second admin.
    if (is_last_admin(account->id)) {
      return refuse(Verdict::last_admin);
    }
    set_standing(account->id, command.standing);
    if (before == Standing::disabled || command.standing == Standing::disabled) {
      queue_account_tasks(account->id);
    }
    if (command.standing == Standing::disabled) {
      end_all_sessions(account->id, {});
    }
    audit(action_of(command.standing), actor_of(command), account->id);
  }
  return done(actor_of(command));
}

}  // namespace parley::chat
