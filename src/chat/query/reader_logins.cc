// Reader's queries for second factors and single sign-on.
#include <algorithm>

#include "chat/model/errors.h"
#include "chat/query/reader_state.h"

namespace parley::chat {

base::Result<LoginSettings> Reader::login_settings() {
  return state_->query([&]() -> base::Result<LoginSettings> {
    Store& store = state_->store;
    const LoginPolicy policy = store.login_policy.get();
    return LoginSettings{policy, store.name_of(policy.emergency_admin), store.sso.provider()};
  });
}

base::Result<LoginMethods> Reader::login_methods(AccountId account) {
  return state_->query([&]() -> base::Result<LoginMethods> {
    Store& store = state_->store;
    const auto row = store.accounts.find(account);
    if (!row) {
      return std::unexpected(account_not_found());
    }
    const auto provider = store.sso.provider();
    return LoginMethods{
        .account = {row->id, row->name, row->created_at_unix_ms},
        .has_password = !row->password_version.is_none(),
        .sso_subject = provider ? store.sso.subject_of(account, provider->settings.issuer) : "",
        .factors = store.factors.of_account(account),
        .recovery_codes_left = store.factors.count_recovery_codes(account)};
  });
}

base::Result<std::optional<LoginTicket>> Reader::login_ticket(const TicketHash& hash) {
  return state_->query([&]() -> base::Result<std::optional<LoginTicket>> {
    return state_->store.factors.find_ticket(hash, state_->now_ms());
  });
}

base::Result<std::optional<SessionLogin>> Reader::session_login(const SessionHash& hash) {
  return state_->query([&]() -> base::Result<std::optional<SessionLogin>> {
    Store& store = state_->store;
    const auto session = store.sessions.find(hash);
    if (!session || session->expires_ms <= state_->now_ms()) {
      return std::nullopt;
    }
    const std::int64_t wall_offset_ms = store.state_row.timestamp.wall_unix_ms - state_->now_ms();
    const std::int64_t ends_ms =
        std::min(session->expires_ms, store.login_policy.forced_end_ms(hash, session->created_ms));
    const DeviceRow device = store.access.device(hash).value_or(DeviceRow{.at_unix_ms = INT64_MAX});
    return SessionLogin{
        .account = session->account,
        .position = session->position,
        .is_from_sso = store.login_policy.deadline(hash).value_or(SessionDeadline()).is_from_sso,
        .logged_in_at_unix_ms = std::min(session->created_ms + wall_offset_ms, device.at_unix_ms),
        .expires_at_unix_ms = ends_ms + wall_offset_ms};
  });
}

}  // namespace parley::chat
