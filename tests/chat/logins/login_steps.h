// Shorthands for the commands of second factors and single sign-on.
#pragma once

#include <optional>
#include <string>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

inline std::string recovery_hash(char letter) {
  std::string hash(kRecoveryHashBytes, letter);
  return hash;
}

// Returns the concatenated hashes of ten recovery codes: recovery_hash() of `first` and of the next nine
// letters.
inline std::string recovery_hashes(char first = 'a') {
  std::string hashes;
  for (char letter = first; hashes.size() < kRecoveryCodes * kRecoveryHashBytes; ++letter) {
    hashes += recovery_hash(letter);
  }
  return hashes;
}

inline SecondFactor authenticator_app() {
  return {.kind = FactorKind::totp, .key = "sealed", .counter = 100};
}
inline SecondFactor passkey(const std::string& id) {
  return {.kind = FactorKind::passkey, .key = "public", .credential_id = id};
}
inline SsoProvider provider_at(const std::string& issuer = "https://id.example.org") {
  return {.issuer = issuer, .client_id = "parley", .session_hours = 24};
}

class LoginSteps {
 public:
  explicit LoginSteps(ChatHarness& harness) : harness_(harness) {}

  // Applies the command with a new request id. An admin command whose `principal` is unset comes from the
  // operator.
  CommandResult run(auto command) {
    command.request = harness_.new_request_key();
    return harness_.apply(command);
  }
  Verdict verdict_for(const User& user, auto command) {
    command.principal = user.principal();
    return run(command).verdict;
  }
  FactorId add_factor(const User& user, const SecondFactor& factor = authenticator_app()) {
    EXPECT_EQ(verdict_for(user, AddSecondFactor{.factor = factor, .recovery_hashes = recovery_hashes()}),
              Verdict::done);
    return FactorId(harness_.position().value());
  }
  // Logs in with the password, and expects that a second factor is needed.
  TicketHash ticket_for(User user) {
    EXPECT_EQ(harness_.log_in(user).verdict, Verdict::second_factor_needed);
    return {user.session.bytes};
  }
  Verdict complete(const TicketHash& ticket, FactorId factor = {}, std::uint32_t counter = 0) {
    return open(CompleteLogin{.ticket = ticket, .factor = factor, .counter = counter});
  }
  Verdict recover(const TicketHash& ticket, char letter) {
    return open(CompleteLogin{.ticket = ticket, .recovery_hash = recovery_hash(letter)});
  }
  void set_provider(const SsoProvider& provider = provider_at()) {
    provider_version = run(SetSsoProvider{.provider = provider}).position;
  }
  Verdict log_in_with_sso(LogInWithSso command) {
    command.provider_version = provider_version;
    return open(command);
  }
  // Applies a command that opens a session, and stores the account and the session in `latest`.
  Verdict open(auto command) {
    const SessionHash session = harness_.new_session();
    command.session = session;
    const CommandResult result = run(command);
    latest = {result.account, result.account_name, session};
    return result.verdict;
  }
  void pass_time(std::int64_t duration_ms) {
    harness_.timestamp().cluster_time_ms += duration_ms;
    harness_.timestamp().wall_unix_ms += duration_ms;
    harness_.apply(Tick{});
    harness_.sweep_all();
  }
  bool is_logged_in(const User& user) { return harness_.read().session(user.session).value().has_value(); }

  Position provider_version;
  User latest;

 private:
  ChatHarness& harness_;
};

}  // namespace parley::chat::testing
