#include "service/auth/login_and_rate_limit.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include "chat/model/errors.h"
#include "chat/model/format_limits.h"
#include "chat/model/session_token.h"
#include "service/auth/state_format_gate.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// One attempt to authenticate with a password for an account name.
struct Guess {
  chat::NameKey name;
  std::optional<chat::Credentials> credentials;  // Empty if no account has this name.
  // Empty if the cluster's state format is too old to count failed logins.
  std::optional<chat::Origin> origin;

  [[nodiscard]] chat::AccountId account() const {
    return credentials ? credentials->account.id : chat::AccountId();
  }
};

base::Error too_many_guesses(std::int64_t wait_ms) {
  constexpr std::int64_t kMinute_ms = 60'000;
  wait_ms = std::clamp<std::int64_t>(wait_ms, 1'000, chat::kGuessLifetime_ms);
  const std::int64_t minutes = (wait_ms + kMinute_ms - 1) / kMinute_ms;
  auto error = chat::error_of(chat::Verdict::too_many_guesses);
  error.message = "Too many wrong passwords. Try again in " +
                  (minutes == 1 ? "a minute." : std::to_string(minutes) + " minutes.");
  error.retry_after_ms = static_cast<std::uint32_t>(wait_ms);
  return error;
}

// Checks the login rate limit, then verifies the password. An attempt that exceeds the limit is refused at
// once, so it costs neither a hash nor a log entry.
void verify(const CallBasePtr& call, chat::Reader& reader, const Guess& guess, std::string password,
            std::move_only_function<void(bool is_right)> then) {
  const chat::Origin from = call->origin();
  const auto budget = reader.guess_budget(guess.name, guess.account(), from);
  if (refused_any(*call, budget)) {
    return;
  }
  if (budget->spent_until_unix_ms) {
    call->fail(too_many_guesses(*budget->spent_until_unix_ms - call->node().server_time_unix_ms()));
    return;
  }
  call->service().passwords.verify(
      guess.credentials ? guess.credentials->password_hash : std::string(), std::move(password),
      {from.network, budget->suspicion}, call->deadline(),
      [call, then = std::move(then)](const base::Result<bool>& is_right) mutable {
        if (!refused_any(*call, is_right)) {
          then(*is_right);
        }
      });
}

// Like write_command(), but fails the call with `wrong_password_error` if the state machine finds that the
// password is wrong or has changed since it was verified.
void write_guess(const CallBasePtr& call, chat::Command command, base::Error wrong, WriteAnswer answer) {
  propose(call, std::move(command),
          [call, wrong = std::move(wrong),
           answer = std::move(answer)](const chat::CommandResult& result) mutable {
            if (result.verdict == chat::Verdict::done) {
              answer(result);
            } else if (result.verdict == chat::Verdict::too_many_guesses) {
              call->fail(too_many_guesses(chat::kGuessLifetime_ms));
            } else {
              call->fail(result.verdict == chat::Verdict::password_changed ? std::move(wrong)
                                                                           : chat::to_error(result));
            }
          });
}

struct Opening {
  CallBasePtr call;
  FindCredentials find;
  std::string password;
  base::Error wrong;
  std::move_only_function<void(const OpenedSession&)> opened;
};

void log_in_with(const std::shared_ptr<Opening>& opening, const Guess& guess, bool is_right) {
  const auto& call = opening->call;
  auto token = new_token(call->node());
  if (refused_any(*call, token)) {
    return;
  }
  if (!is_right && !guess.origin) {
    call->fail(opening->wrong);
    return;
  }
  const chat::RequestKey request{.id = new_request_id(call->node())};
  auto command = is_right
                     ? sealed(chat::LogIn{request, guess.account(), guess.credentials->version, token->hash,
                                          guess.origin})
                     : sealed(chat::WrongPassword{request, {}, *guess.origin, guess.name, guess.account()});
  write_guess(call, std::move(command), opening->wrong,
              [opening, token = *std::move(token)](const chat::CommandResult& result) {
                opening->call->service().sessions.add(token.hash, result.account);
                opening->opened({token.text, result});
              });
}

struct CheckedWrite {
  CallBasePtr call;
  chat::SessionHash session;
  PasswordWrite write;
};

base::Error wrong_password() {
  auto wrong = base::refused(base::Code::unauthenticated, "WRONG_PASSWORD", "The password is wrong.");
  wrong.field = "password";
  return wrong;
}

// Proposes the write if the password is correct, and a record of the failed login otherwise. The command is
// prepared in both cases, so that the response time does not reveal whether the password was correct.
void write_checked(const std::shared_ptr<CheckedWrite>& checked, const Guess& guess, bool is_right) {
  if (!is_right && !guess.origin) {
    checked->call->fail(wrong_password());
    return;
  }
  const chat::Authority authority{guess.account(), checked->session};
  auto write = [checked, guess, authority, is_right](chat::Command ready) {
    if (!is_right) {
      ready = chat::WrongPassword{*chat::request_key(ready),
                                  authority,
                                  *guess.origin,
                                  guess.name,
                                  guess.account(),
                                  std::holds_alternative<chat::DeleteAccount>(ready)};
    }
    write_guess(checked->call, std::move(ready), is_right ? chat::wrong_name_or_password() : wrong_password(),
                std::move(checked->write.answer));
  };
  auto command = checked->write.make(authority, guess.credentials->version, guess.origin);
  if (checked->write.prepare) {
    checked->write.prepare(std::move(command), std::move(write));
  } else {
    write(std::move(command));
  }
}

// Reads the session, the stored result and the credentials from one read snapshot (rule 5). A retry gets its
// stored result, and a new write continues with the password check.
void check_write(const std::shared_ptr<CheckedWrite>& checked, chat::Reader& reader) {
  const auto& call = checked->call;
  const auto info = reader.session(checked->session);
  const chat::AccountId account = info && *info ? (*info)->account : chat::AccountId();
  const auto remembered = reader.remembered(checked->write.make({account, checked->session}, {}, {}));
  const auto credentials = reader.credentials(account);
  if (refused_any(*call, info, remembered, credentials)) {
    return;
  }
  if (*remembered && (*remembered)->verdict == chat::Verdict::done) {
    checked->write.answer(**remembered);
  } else if (*remembered || !*credentials) {
    call->fail(*remembered ? chat::to_error(**remembered) : chat::session_ended());
  } else {
    const Guess guess{chat::key_of_name((*credentials)->account.name), *credentials,
                      origin_if_understood(*call)};
    verify(call, reader, guess, std::move(checked->write.password),
           [checked, guess](bool is_right) { write_checked(checked, guess, is_right); });
  }
}

}  // namespace

base::Result<chat::NewToken> new_token(const node::ChatNode& node) {
  const auto key = node.token_key();
  if (!key) {
    return std::unexpected(not_founded());
  }
  std::array<std::uint8_t, 32> random{};
  randombytes_buf(random.data(), random.size());
  return chat::make_token(*key, random);
}

void open_session(const CallBasePtr& call, chat::NameKey name, FindCredentials find, std::string password,
                  base::Error wrong, std::move_only_function<void(const OpenedSession&)> opened) {
  auto opening = std::make_shared<Opening>(
      Opening{call, std::move(find), std::move(password), std::move(wrong), std::move(opened)});
  read_as_anybody(call, false, [call, name, opening](chat::Reader& reader, const node::AsOf&) {
    const auto credentials = opening->find(reader);
    if (refused_any(*call, credentials)) {
      return;
    }
    const Guess guess{name, *credentials, origin_if_understood(*call)};
    verify(call, reader, guess, std::move(opening->password),
           [opening, guess](bool is_right) { log_in_with(opening, guess, is_right); });
  });
}

void write_with_password(const CallBasePtr& call, PasswordWrite write) {
  const auto session = session_of(call->node(), call->authorization());
  if (!session) {
    call->fail(session.error());
    return;
  }
  const auto checked = std::make_shared<CheckedWrite>(CheckedWrite{call, *session, std::move(write)});
  read_as_anybody(call, false,
                  [checked](chat::Reader& reader, const node::AsOf&) { check_write(checked, reader); });
}

}  // namespace parley::service
