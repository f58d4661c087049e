// LoginPolicyTable holds the login policy, and decides when sessions must end even though they are in use. A
// session's *forced end* is the earlier of two times: the end of the maximum lifetime that the policy allows
// for sessions, and the session's own deadline, if it has one. A Sweep deletes a session once its forced end
// has passed, so ordinary calls need not check that time.
//
// The SQL tables `login_policy` and `session_deadline` exist from state format 9 on. Private to chat, and
// used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/sqlite/statements.h"
#include "chat/tables/logins/login_views.h"

namespace parley::chat {

struct SessionDeadline {
  std::int64_t at_ms = 0;  // In cluster time.
  // True if the session comes from single sign-on. Otherwise the session belongs to a new account that must
  // add a second factor, and adding one removes the deadline.
  bool is_from_sso = false;
};

struct ForcedEnd {
  SessionHash session;
  std::int64_t at_ms = 0;  // In cluster time.
};

class LoginPolicyTable {
 public:
  LoginPolicyTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v9_logins_and_erasure) {}

  // Clears the cached result of next_forced_end(). Call it after a rollback, and whenever a session is
  // opened, renewed or deleted.
  void clear_cache();

  [[nodiscard]] LoginPolicy get();
  void put(const LoginPolicy& policy);

  [[nodiscard]] std::optional<SessionDeadline> deadline(const SessionHash& session);
  void put_deadline(const SessionHash& session, const SessionDeadline& deadline);
  // Returns the number of rows deleted.
  std::size_t erase_deadline(const SessionHash& session);

  // Returns the time at which `session`, which was opened at `created_ms`, must end even if it is in use.
  // INT64_MAX means never.
  [[nodiscard]] std::int64_t forced_end_ms(const SessionHash& session, std::int64_t created_ms);
  // Returns the next session that must end even if it is in use, or nullopt if there is none. Uses a cache.
  [[nodiscard]] std::optional<ForcedEnd> next_forced_end();

 private:
  Statements sql_;
  std::optional<std::optional<ForcedEnd>> next_forced_end_;
};

}  // namespace parley::chat
