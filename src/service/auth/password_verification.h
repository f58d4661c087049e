// Verifies passwords, for logins and for writes that require the password, and enforces the login rate limit.
//
// The slow hash runs in the PasswordPool, outside any read snapshot, so the password can change in the
// meantime. The command for the login or write therefore carries the version of the password that was
// verified, and the state machine refuses the command if the password has changed since (rule 4). A wrong
// password is recorded in the log before the caller gets the error (rule 18), unless the cluster's state
// format is too old to count failed logins.
//
// The functions may be called on any thread. Internal to src/service.
#pragma once

#include <functional>
#include <string>

#include "service/auth/authorized_writes.h"
#include "service/call.h"

namespace parley::service {

// Looks up the credentials to verify against. Returns nullopt if there is no such account, or if the account
// has no password.
using FindCredentials = std::function<base::Result<std::optional<chat::Credentials>>(chat::Reader&)>;

struct OpenedSession {
  std::string token;
  chat::CommandResult result;

  // If true, there is no session yet, and `token` is the ticket of a login that needs a second factor.
  [[nodiscard]] bool is_pending() const { return result.verdict == chat::Verdict::second_factor_needed; }
};
// Opens a session for the account that `find_credentials` returns, if `password` is correct. If the account
// needs a second factor, `on_opened` receives a pending login instead. A missing account and a wrong password
// both fail the call with `wrong_password_error`. Failed logins are counted under `name`.
void open_session(const CallBasePtr& call, chat::LoginNameKey name, FindCredentials find_credentials,
                  std::string password, base::Error wrong_password_error,
                  std::move_only_function<void(const OpenedSession&)> on_opened);

// A write that requires the account's password as well as a session.
struct PasswordWrite {
  std::string password;
  // Builds the command, given the version of the password that was verified. It is also called once before
  // the password is checked, with an empty version. The command from that first call is used only to look up
  // a stored result, so that a retry gets its original result even if the token or the password is no longer
  // valid (rule 5).
  std::function<chat::Command(const chat::Principal&, chat::PasswordVersion,
                              const std::optional<chat::Origin>&)>
      make_command;
  // Optional. Completes the command after the password check, for example by hashing a new password.
  //
  // `prepare` also runs after a wrong password. The state machine may still refuse the attempt because of the
  // login rate limit, and the error is then the same for a correct and a wrong password (rule 18). If only a
  // correct password took the time to run `prepare`, the response time would reveal what that error hides.
  //
  // If the cluster's state format is too old to count failed logins, there is no such refusal, and so nothing
  // to hide. A wrong password then fails the call at once, without running `prepare`.
  std::move_only_function<void(chat::Command, std::move_only_function<void(chat::Command)>)> prepare;
  WriteCallback on_success;
};
void write_with_password(const CallBasePtr& call, PasswordWrite write);

// Generates a token for a new session. Fails if the node has no cluster yet.
[[nodiscard]] base::Result<chat::NewToken> new_token(const node::ChatNode& node);

}  // namespace parley::service
