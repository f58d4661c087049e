// Samples of the commands for second factors and single sign-on, and a workload of such commands for the test
// that checks query plans (tests/chat/sql_cost_test.cc).
#pragma once

#include <vector>

#include "tests/chat/logins/login_steps.h"

namespace parley::chat::testing {

inline std::vector<Command> login_samples() {
  const RequestKey key{base::make_request_id(1'800'000'000'000, {{1}}), 7};
  const SessionHash session{{2}};
  const Principal principal{AccountId(3), session};
  const Origin from{"address", "network", "device"};
  const AccountRef bob{"bob", AccountId(4)};
  const TicketHash ticket{{5}};
  const SecondFactor factor{FactorKind::passkey, "label", "key", "id", "https://example.org", 6};
  return {
      SetLoginPolicy{key, principal, from, false, 0, ""},
      SetLoginPolicy{key, {}, from, true, 8, "ann"},
      AddSecondFactor{key, principal, from, {}, {}, factor, recovery_hashes()},
      AddSecondFactor{key, {}, from, ticket, session, factor},
      RemoveSecondFactors{key, principal, from, bob, FactorId(9)},
      SetRecoveryCodes{key, principal, from, recovery_hashes()},
      CompleteLogin{key, from, ticket, session, FactorId(9), 10, recovery_hash('a')},
      ApproveDeviceLogin{key, principal, from, ticket},
      SetSsoProvider{key, principal, from,
                     SsoProvider{"issuer", "id", "secret", "label", "scopes", "a=b", "c=d", true, 11}},
      LogInWithSso{key, from, Position(12), "subject", session, "ann", {"Ann", "ann"}, false, LinkHash{{13}}},
      SetSsoIdentity{key, principal, from, bob, "subject", Position(12)},
  };
}

inline void exercise_logins(ChatHarness& harness) {
  LoginSteps steps(harness);
  const Registration registration = harness.read().registration().value();
  steps.run(SetRegistration{.registration = Registration::open});
  const User user = harness.create_account("two-factors");
  steps.add_factor(user);
  const FactorId app = steps.add_factor(user);
  EXPECT_EQ(steps.complete(steps.ticket_for(user)), Verdict::wrong_code);
  EXPECT_EQ(steps.complete(steps.ticket_for(user), app, 101), Verdict::done);
  EXPECT_EQ(steps.recover(steps.ticket_for(user), 'a'), Verdict::done);
  steps.set_provider();
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "single-sign-on"}), Verdict::done);
  EXPECT_TRUE(harness.read().login_methods(user.id));
  EXPECT_EQ(harness.delete_account(user).verdict, Verdict::done);
  steps.run(SetLoginPolicy{.max_session_hours = 1});
  steps.run(SetLoginPolicy{.max_session_hours = 0});
  steps.run(SetSsoProvider{});
  steps.run(SetRegistration{.registration = registration});
}

}  // namespace parley::chat::testing
