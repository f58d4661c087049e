#include "service/auth/password_verification.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include "chat/model/errors.h"
#include "chat/model/format_limits.h"
#include "chat/model/session_token.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/random_values.h"
#include "service/auth/state_format_gate.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// One attempt to authenticate with a password for an account name.
struct PasswordAttempt {
  chat::LoginNameKey name;
  std::optional<chat::Credentials> credentials;  // Empty if no account with a password has this name.
  // The client's address and network, under which a failed login is recorded. Empty if the cluster's state
  // format is too old to count failed logins.
  std::optional<chat::Origin> origin;

  [[nodiscard]] chat::AccountId account() const {
    return credentials ? credentials->account.id : chat::AccountId();
  }
};

base::Error login_rate_limit_error(std::int64_t wait_ms) {
  constexpr std::int64_t kMinute_ms = 60'000;
  wait_ms = std::clamp<std::int64_t>(wait_ms, 1'000, chat::kFailedLoginLifetime_ms);
  const std::int64_t minutes = (wait_ms + kMinute_ms - 1) / kMinute_ms;
  auto error = chat::error_of(chat::Verdict::too_many_failed_logins);
  error.message = "Too many wrong passwords. Try again in " +
                  (minutes == 1 ? "a minute." : std::to_string(minutes) + " minutes.");
  error.retry_after_ms = static_cast<std::uint32_t>(wait_ms);
  return error;
}

// Checks the login rate limit, then verifies the password. An attempt that exceeds the limit is refused at
// once, so it costs neither a hash nor a log entry.
void verify_password(const CallBasePtr& call, chat::Reader& reader, const PasswordAttempt& attempt,
                     std::string password, std::move_only_function<void(bool is_correct)> then) {
  const chat::Origin client_origin = call->origin();
  const auto budget = reader.failed_login_budget(attempt.name, attempt.account(), client_origin);
  if (fail_if_error(*call, budget)) {
    return;
  }
  if (budget->blocked_until_unix_ms) {
    call->fail(login_rate_limit_error(*budget->blocked_until_unix_ms - call->node().server_time_unix_ms()));
    return;
  }
  call->service().password_pool.verify(
      attempt.credentials ? attempt.credentials->password_hash : std::string(), std::move(password),
      {client_origin.network, budget->suspicion_score}, call->deadline(),
      [call, then = std::move(then)](const base::Result<bool>& is_correct) mutable {
        if (!fail_if_error(*call, is_correct)) {
          then(*is_correct);
        }
      });
}

// Like write_command(), but fails the call with `wrong_password_error` if the verdict is `password_rejected`.
// The state machine gives that verdict, for example, if `command` records a failed login, or if the password
// has changed since this node verified it. A login that needs a second factor counts as a success.
void propose_attempt(const CallBasePtr& call, chat::Command command, base::Error wrong_password_error,
                     WriteCallback on_success) {
  propose(
      call, std::move(command),
      [call, wrong_password_error = std::move(wrong_password_error),
       on_success = std::move(on_success)](const chat::CommandResult& result) mutable {
        if (result.verdict == chat::Verdict::done || result.verdict == chat::Verdict::second_factor_needed) {
          on_success(result);
        } else if (result.verdict == chat::Verdict::too_many_failed_logins) {
          call->fail(login_rate_limit_error(chat::kFailedLoginLifetime_ms));
        } else {
          call->fail(result.verdict == chat::Verdict::password_rejected ? std::move(wrong_password_error)
                                                                        : chat::to_error(result));
        }
      });
}

struct PendingLogin {
  CallBasePtr call;
  FindCredentials find_credentials;
  std::string password;
  base::Error wrong_password_error;
  std::move_only_function<void(const OpenedSession&)> on_opened;
};

void propose_login(const std::shared_ptr<PendingLogin>& pending_login, const PasswordAttempt& attempt,
                   bool is_correct) {
  const auto& call = pending_login->call;
  auto token = new_token(call->node());
  if (fail_if_error(*call, token)) {
    return;
  }
  if (!is_correct && !attempt.origin) {
    call->fail(pending_login->wrong_password_error);
    return;
  }
  const chat::RequestKey request{.id = new_request_id(call->node())};
  auto command =
      is_correct ? with_content_digest(chat::LogIn{request, attempt.account(), attempt.credentials->version,
                                                   token->hash, attempt.origin})
                 : with_content_digest(
                       chat::WrongPassword{request, {}, *attempt.origin, attempt.name, attempt.account()});
  propose_attempt(call, std::move(command), pending_login->wrong_password_error,
                  [pending_login, token = *std::move(token)](const chat::CommandResult& result) {
                    if (result.verdict == chat::Verdict::done) {
                      pending_login->call->service().session_cache.add(token.hash, result.account);
                    }
                    pending_login->on_opened({token.text, result});
                  });
}

struct PendingPasswordWrite {
  CallBasePtr call;
  chat::SessionHash session;
  PasswordWrite write;
};

base::Error wrong_password() {
  auto wrong_password_error =
      base::refused(base::Code::unauthenticated, "WRONG_PASSWORD", "The password is wrong.");
  wrong_password_error.field = "password";
  return wrong_password_error;
}

// Proposes the write if the password is correct, and a record of the failed login otherwise. The write's
// `prepare` step, which may hash a new password, runs in both cases, so that the response time does not
// reveal whether the password was correct. If the state format is too old to count failed logins, a wrong
// password instead fails the call at once.
void propose_password_write(const std::shared_ptr<PendingPasswordWrite>& pending,
                            const PasswordAttempt& attempt, bool is_correct) {
  if (!is_correct && !attempt.origin) {
    pending->call->fail(wrong_password());
    return;
  }
  const chat::Principal principal{attempt.account(), pending->session};
  auto write = [pending, attempt, principal, is_correct](chat::Command prepared) {
    if (!is_correct) {
      prepared = chat::WrongPassword{*chat::request_key(prepared),
                                     principal,
                                     *attempt.origin,
                                     attempt.name,
                                     attempt.account(),
                                     std::holds_alternative<chat::DeleteAccount>(prepared)};
    }
    propose_attempt(pending->call, std::move(prepared),
                    is_correct ? chat::wrong_name_or_password() : wrong_password(),
                    std::move(pending->write.on_success));
  };
  auto command = pending->write.make_command(principal, attempt.credentials->version, attempt.origin);
  if (pending->write.prepare) {
    pending->write.prepare(std::move(command), std::move(write));
  } else {
    write(std::move(command));
  }
}

// Reads the session, the stored result and the credentials from one read snapshot (rule 5). A retry gets its
// stored result, and a new write continues with the password check.
void verify_password_write(const std::shared_ptr<PendingPasswordWrite>& pending, chat::Reader& reader) {
  const auto& call = pending->call;
  const auto info = reader.session(pending->session);
  const chat::AccountId account = info && *info ? (*info)->account : chat::AccountId();
  const auto stored_result =
      reader.stored_result(pending->write.make_command({account, pending->session}, {}, {}));
  const auto credentials = reader.credentials(account);
  if (fail_if_error(*call, info, stored_result, credentials)) {
    return;
  }
  if (*stored_result && (*stored_result)->verdict == chat::Verdict::done) {
    pending->write.on_success(**stored_result);
  } else if (*stored_result) {
    call->fail(chat::to_error(**stored_result));
  } else if (!*info) {
    call->fail(chat::session_ended());
  } else if (!*credentials) {
    const bool is_bot = reader.is_bot(account).value_or(false);
    call->fail(chat::error_of(is_bot ? chat::Verdict::not_for_bots : chat::Verdict::no_password));
  } else {
    const PasswordAttempt attempt{chat::login_name_key((*credentials)->account.name), *credentials,
                                  origin_if_supported(*call)};
    verify_password(
        call, reader, attempt, std::move(pending->write.password),
        [pending, attempt](bool is_correct) { propose_password_write(pending, attempt, is_correct); });
  }
}

}  // namespace

base::Result<chat::NewToken> new_token(const node::ChatNode& node) {
  const auto key = node.token_key();
  if (!key) {
    return std::unexpected(not_bootstrapped());
  }
  std::array<std::uint8_t, 32> random{};
  randombytes_buf(random.data(), random.size());
  return chat::make_token(*key, random);
}

void open_session(const CallBasePtr& call, chat::LoginNameKey name, FindCredentials find_credentials,
                  std::string password, base::Error wrong_password_error,
                  std::move_only_function<void(const OpenedSession&)> on_opened) {
  auto pending_login =
      std::make_shared<PendingLogin>(PendingLogin{call, std::move(find_credentials), std::move(password),
                                                  std::move(wrong_password_error), std::move(on_opened)});
  read_unauthenticated(call, false, [call, name, pending_login](chat::Reader& reader, const node::AsOf&) {
    const auto credentials = pending_login->find_credentials(reader);
    if (fail_if_error(*call, credentials)) {
      return;
    }
    const PasswordAttempt attempt{name, *credentials, origin_if_supported(*call)};
    verify_password(
        call, reader, attempt, std::move(pending_login->password),
        [pending_login, attempt](bool is_correct) { propose_login(pending_login, attempt, is_correct); });
  });
}

void write_with_password(const CallBasePtr& call, PasswordWrite write) {
  const auto session = session_from_token(call->node(), call->authorization());
  if (!session) {
    call->fail(session.error());
    return;
  }
  const auto pending =
      std::make_shared<PendingPasswordWrite>(PendingPasswordWrite{call, *session, std::move(write)});
  read_unauthenticated(call, false, [pending](chat::Reader& reader, const node::AsOf&) {
    verify_password_write(pending, reader);
  });
}

}  // namespace parley::service
