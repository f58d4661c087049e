#include "chat/tables/logins/login_policy_table.h"

#include <algorithm>

namespace parley::chat {

void LoginPolicyTable::clear_cache() { next_forced_end_.reset(); }

LoginPolicy LoginPolicyTable::get() {
  return sql_
      .first<LoginPolicy>(
          "SELECT requires_second_factor, max_session_hours, limited_since_ms, emergency_admin FROM "
          "login_policy WHERE id = 1")
      .value_or(LoginPolicy());
}

void LoginPolicyTable::put(const LoginPolicy& policy) {
  clear_cache();
  sql_.execute("INSERT OR REPLACE INTO login_policy VALUES (1, ?, ?, ?, ?)", policy.requires_second_factor,
               policy.max_session_hours, policy.limited_since_ms, policy.emergency_admin);
}

std::optional<SessionDeadline> LoginPolicyTable::deadline(const SessionHash& session) {
  return sql_.first<SessionDeadline>("SELECT at_ms, is_from_sso FROM session_deadline WHERE session = ?",
                                     to_sql_blob(session.bytes));
}

void LoginPolicyTable::put_deadline(const SessionHash& session, const SessionDeadline& deadline) {
  clear_cache();
  sql_.execute("INSERT OR REPLACE INTO session_deadline VALUES (?, ?, ?)", to_sql_blob(session.bytes),
               deadline.at_ms, deadline.is_from_sso);
}

std::size_t LoginPolicyTable::erase_deadline(const SessionHash& session) {
  clear_cache();
  return sql_.execute("DELETE FROM session_deadline WHERE session = ?", to_sql_blob(session.bytes));
}

std::int64_t LoginPolicyTable::forced_end_ms(const SessionHash& session, std::int64_t created_ms) {
  const LoginPolicy policy = get();
  const auto own = deadline(session);
  const std::int64_t by_policy_ms =
      policy.max_session_hours == 0
          ? INT64_MAX
          : std::max(created_ms, policy.limited_since_ms) + policy.max_session_hours * kSessionHour_ms;
  return own ? std::min(own->at_ms, by_policy_ms) : by_policy_ms;
}

std::optional<ForcedEnd> LoginPolicyTable::next_forced_end() {
  if (next_forced_end_) {
    return *next_forced_end_;
  }
  auto next = sql_.first<ForcedEnd>(
      "SELECT session, at_ms FROM session_deadline WHERE at_ms >= 0 ORDER BY at_ms, session LIMIT 1");
  struct OldestSession {
    SessionHash hash;
    std::int64_t created_ms = 0;
  };
  if (const auto oldest = sql_.first<OldestSession>("SELECT hash, created_ms FROM session WHERE created_ms "
                                                    ">= 0 ORDER BY created_ms, position LIMIT 1")) {
    const std::int64_t at_ms = forced_end_ms(oldest->hash, oldest->created_ms);
    if (at_ms < (next ? next->at_ms : INT64_MAX)) {
      next = ForcedEnd{oldest->hash, at_ms};
    }
  }
  return next_forced_end_.emplace(next);
}

}  // namespace parley::chat
