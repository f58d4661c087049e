// Reader's queries about access control: registration, links, sessions, the audit log and failed logins.
#include <ranges>

#include "base/limits.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

Link to_link(Store& store, const LinkRow& row, AccountId viewer) {
  Link link{row.id, store.name_of(row.reset_account), store.name_of(row.creator), row.expires_at_unix_ms,
            row.uses_left};
  for (const RoomId room : store.access.rooms_of(row.id)) {
    if (viewer.is_none() ? !store.erasures.is_deleted(room) : !is_room_hidden_from(store, room, viewer)) {
      link.rooms.push_back(store.rooms.find(room)->name);
    }
  }
  return link;
}

}  // namespace

base::Result<Registration> Reader::registration() {
  return state_->query([&]() -> base::Result<Registration> { return state_->store.access.registration(); });
}

base::Result<ChatInfo> Reader::chat_info() {
  return state_->query([&]() -> base::Result<ChatInfo> {
    Store& store = state_->store;
    return ChatInfo{store.access.chat_name(), store.count_people(1) > 0};
  });
}

base::Result<Standing> Reader::standing(AccountId account) {
  return state_->query([&]() -> base::Result<Standing> { return state_->store.access.standing(account); });
}

base::Result<std::vector<Link>> Reader::links(AccountId viewer) {
  return state_->query([&]() -> base::Result<std::vector<Link>> {
    std::vector<Link> links;
    for (const LinkRow& row : state_->store.access.links(state_->now_ms())) {
      links.push_back(to_link(state_->store, row, viewer));
    }
    return links;
  });
}

base::Result<Link> Reader::link(const LinkHash& hash) {
  return state_->query([&]() -> base::Result<Link> {
    const auto row = state_->store.access.link(hash, state_->now_ms());
    if (!row) {
      return std::unexpected(error_of(Verdict::no_such_link));
    }
    // An invitation link names the rooms that the new account will join. List only those that the link's
    // creator can see, because the account will not join a private room that the creator has left.
    return to_link(state_->store, *row, row->creator);
  });
}

base::Result<std::vector<SessionView>> Reader::sessions(AccountId account) {
  return state_->query([&]() -> base::Result<std::vector<SessionView>> {
    Store& store = state_->store;
    const std::int64_t to_wall_ms = store.state_row.timestamp.wall_unix_ms - state_->now_ms();
    std::vector<SessionView> views;
    for (const SessionRow& row : store.sessions.of_account(account) | std::views::reverse) {
      const DeviceRow device =
          store.access.device(row.hash).value_or(DeviceRow{.at_unix_ms = row.created_ms + to_wall_ms});
      const std::int64_t renewed_ms = row.expires_ms - base::kSessionLifetime_ms;
      if (row.expires_ms > state_->now_ms()) {
        views.push_back({session_id_of(row.hash), device.address, device.name, device.at_unix_ms,
                         row.was_renewed() ? renewed_ms + to_wall_ms : device.at_unix_ms});
      }
    }
    return views;
  });
}

base::Result<Page<AuditEntry>> Reader::audit_log(bool admins_only, const PageRequest& page) {
  return state_->paged<AuditEntry>(admins_only ? "audit of admins" : "audit", page, &AuditEntry::position,
                                   [&](Position last, std::size_t limit) {
                                     return state_->store.audit.before(
                                         last.is_none() ? applied().next() : last, admins_only, limit);
                                   });
}

base::Result<Verdict> Reader::precheck_access(const Command& command) {
  return state_->query([&]() -> base::Result<Verdict> {
    Store& store = state_->store;
    if (store.results.find(request_key(command)->id, result_owner_of(command))) {
      // The command is a retry. Let it pass, so that the state machine returns its stored result (rule 5).
      return Verdict::done;
    }
    if (const auto* const reset = std::get_if<ResetPassword>(&command)) {
      const auto link = store.access.link(reset->link, state_->now_ms());
      return link && !link->reset_account.is_none() ? Verdict::done : Verdict::no_such_link;
    }
    if (!store.login_policy.get().allows_password({})) {
      return Verdict::passwords_disabled;
    }
    const auto admitted =
        store.access.check_registration(std::get<CreateAccount>(command).invitation, state_->now_ms());
    return admitted ? Verdict::done : admitted.error();
  });
}

base::Result<LoginLimitStatus> Reader::failed_login_budget(LoginNameKey name, AccountId account,
                                                           const Origin& from) {
  return state_->query([&]() -> base::Result<LoginLimitStatus> {
    return state_->store.login_limit_status(name, account, from);
  });
}

}  // namespace parley::chat
