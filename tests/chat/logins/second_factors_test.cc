// Tests second factors, device logins and the lifetime of sessions in the state machine.
#include <random>
#include <set>
#include <variant>

#include "tests/chat/logins/login_steps.h"

namespace parley::chat::testing {
namespace {

struct SecondFactors : ::testing::Test {
  ChatHarness harness;
  LoginSteps steps{harness};
  User ann = harness.create_account("ann");  // The admin.
  User bob = harness.create_account("bob");
};

TEST_F(SecondFactors, APasswordAloneOpensNoSession) {
  const FactorId app = steps.add_factor(bob);
  const TicketHash ticket = steps.ticket_for(bob);
  EXPECT_FALSE(steps.is_logged_in({.session = {ticket.bytes}}));
  EXPECT_EQ(steps.complete(ticket, steps.add_factor(ann), 101), Verdict::wrong_code);
  EXPECT_EQ(steps.complete(ticket, app, 101), Verdict::done);
  EXPECT_TRUE(steps.is_logged_in(steps.latest));
  EXPECT_EQ(steps.latest.id, bob.id);
}

TEST_F(SecondFactors, CodesAndTicketsWorkOnce) {
  const FactorId app = steps.add_factor(bob);
  const TicketHash ticket = steps.ticket_for(bob);
  const std::size_t login_entry = harness.position().value();
  EXPECT_EQ(steps.complete(ticket, app, 100), Verdict::code_already_used);
  EXPECT_EQ(steps.complete(ticket, app, 102), Verdict::done);
  EXPECT_EQ(harness.apply_again(harness.position().value()).account_name, "bob");
  harness.apply_again(login_entry);
  EXPECT_EQ(steps.complete(ticket, app, 103), Verdict::login_expired);
  EXPECT_EQ(steps.complete(steps.ticket_for(bob), app, 101), Verdict::code_already_used);
}

TEST_F(SecondFactors, RecoveryCodesWorkOnceAndCanBeReplaced) {
  steps.add_factor(bob);
  EXPECT_EQ(steps.recover(steps.ticket_for(bob), 'a'), Verdict::done);
  EXPECT_EQ(steps.recover(steps.ticket_for(bob), 'a'), Verdict::wrong_code);
  EXPECT_EQ(harness.read().login_methods(bob.id)->recovery_codes_left, 9U);
  EXPECT_EQ(steps.verdict_for(bob, SetRecoveryCodes{.recovery_hashes = recovery_hashes('A')}), Verdict::done);
  EXPECT_EQ(steps.recover(steps.ticket_for(bob), 'b'), Verdict::wrong_code);
  EXPECT_EQ(steps.recover(steps.ticket_for(bob), 'B'), Verdict::done);
}

TEST_F(SecondFactors, WrongCodesBlockOnlyTheAppForADoublingTime) {
  const FactorId app = steps.add_factor(bob);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(steps.complete(steps.ticket_for(bob)), Verdict::wrong_code);
  }
  EXPECT_EQ(steps.complete(steps.ticket_for(bob), app, 101), Verdict::too_many_wrong_codes);
  steps.pass_time(60'000);
  EXPECT_EQ(steps.complete(steps.ticket_for(bob)), Verdict::wrong_code);
  steps.pass_time(119'999);
  EXPECT_EQ(steps.complete(steps.ticket_for(bob), app, 101), Verdict::too_many_wrong_codes);
  EXPECT_EQ(steps.recover(steps.ticket_for(bob), 'a'), Verdict::done);
  EXPECT_EQ(steps.complete(steps.ticket_for(bob), app, 101), Verdict::done);
}

TEST_F(SecondFactors, ThePasskeysSignatureCountMustRiseUnlessItIsZero) {
  const FactorId key = steps.add_factor(bob, passkey("1"));
  for (const std::uint32_t count : {0U, 0U, 5U}) {
    EXPECT_EQ(steps.complete(steps.ticket_for(bob), key, count), Verdict::done);
  }
  EXPECT_EQ(steps.complete(steps.ticket_for(bob), key, 5), Verdict::passkey_rejected);
  EXPECT_EQ(steps.complete(steps.ticket_for(bob), key, 0), Verdict::passkey_rejected);
}

TEST_F(SecondFactors, AnAccountHasOneAppAndTenPasskeys) {
  for (int i = 0; i < 10; ++i) {
    steps.add_factor(bob, passkey(std::to_string(i)));
    steps.add_factor(bob);
  }
  EXPECT_EQ(steps.verdict_for(bob, AddSecondFactor{.factor = passkey("more")}), Verdict::too_many_passkeys);
  EXPECT_EQ(harness.read().login_methods(bob.id)->factors.size(), 11U);
}

TEST_F(SecondFactors, TicketsEndWithTimeANewPasswordOrADisabledAccount) {
  steps.add_factor(bob);
  TicketHash ticket = steps.ticket_for(bob);
  steps.pass_time(kLoginWindow_ms);
  EXPECT_EQ(steps.recover(ticket, 'a'), Verdict::login_expired);
  ticket = steps.ticket_for(bob);
  EXPECT_EQ(harness.apply_as<ChangePassword>(bob, bob.version, "new hash").verdict, Verdict::done);
  bob.version = bob.version.next();
  EXPECT_EQ(steps.recover(ticket, 'a'), Verdict::login_expired);
  ticket = steps.ticket_for(bob);
  steps.run(SetStanding{.target = {"bob"}, .standing = Standing::disabled});
  EXPECT_EQ(steps.recover(ticket, 'a'), Verdict::login_expired);
}

TEST_F(SecondFactors, ATicketAddsOnlyTheFirstRequiredFactor) {
  EXPECT_EQ(steps.verdict_for(bob, SetLoginPolicy{.requires_second_factor = true}), Verdict::not_admin);
  EXPECT_EQ(steps.verdict_for(ann, SetLoginPolicy{.requires_second_factor = true}), Verdict::done);
  EXPECT_TRUE(steps.is_logged_in(bob));
  const TicketHash first = steps.ticket_for(bob);
  const TicketHash second = steps.ticket_for(bob);
  EXPECT_EQ(steps.complete(first), Verdict::wrong_code);
  EXPECT_EQ(steps.open(AddSecondFactor{
                .ticket = first, .factor = authenticator_app(), .recovery_hashes = recovery_hashes()}),
            Verdict::done);
  const FactorId app(harness.position().value());
  EXPECT_TRUE(steps.is_logged_in(steps.latest));
  EXPECT_EQ(steps.open(AddSecondFactor{.ticket = second, .factor = passkey("1")}), Verdict::login_expired);
  EXPECT_EQ(steps.verdict_for(bob, RemoveSecondFactors{.factor = app}), Verdict::second_factor_required);
}

TEST_F(SecondFactors, ANewAccountMustAddARequiredFactorToStayLoggedIn) {
  steps.run(SetLoginPolicy{.requires_second_factor = true});
  const User prompt = harness.create_account("prompt");
  const User slow = harness.create_account("slow");
  steps.add_factor(prompt);
  steps.pass_time(kLoginWindow_ms);
  EXPECT_TRUE(steps.is_logged_in(prompt));
  EXPECT_FALSE(steps.is_logged_in(slow));
}

TEST_F(SecondFactors, ChangingHowAnAccountLogsInNeedsARecentLogin) {
  const FactorId app = steps.add_factor(bob);
  steps.set_provider();
  steps.pass_time(kLoginWindow_ms);
  EXPECT_EQ(steps.verdict_for(bob, AddSecondFactor{.factor = passkey("1")}), Verdict::recent_login_needed);
  EXPECT_EQ(steps.verdict_for(bob, RemoveSecondFactors{.factor = app}), Verdict::recent_login_needed);
  EXPECT_EQ(steps.verdict_for(bob, SetRecoveryCodes{.recovery_hashes = recovery_hashes()}),
            Verdict::recent_login_needed);
  EXPECT_EQ(steps.verdict_for(bob, ApproveDeviceLogin{}), Verdict::recent_login_needed);
  EXPECT_EQ(steps.verdict_for(bob, SetSsoIdentity{}), Verdict::recent_login_needed);
  EXPECT_EQ(steps.verdict_for(bob, EndSessions{}), Verdict::done);
  steps.run(SetLoginPolicy{.max_session_hours = 1});
  EXPECT_EQ(steps.verdict_for(bob, EndSessions{}), Verdict::recent_login_needed);
}

TEST_F(SecondFactors, AdminsResetOnlyOtherPeoplesFactors) {
  const FactorId anns_app = steps.add_factor(ann);
  steps.add_factor(bob);
  EXPECT_EQ(steps.verdict_for(bob, RemoveSecondFactors{.factor = anns_app}), Verdict::factor_not_found);
  EXPECT_EQ(steps.verdict_for(bob, RemoveSecondFactors{.target = AccountRef{"ann"}}), Verdict::not_admin);
  EXPECT_EQ(steps.verdict_for(ann, RemoveSecondFactors{.target = AccountRef{"ann"}}),
            Verdict::targets_own_account);
  EXPECT_EQ(steps.verdict_for(ann, RemoveSecondFactors{.target = AccountRef{"bob"}}), Verdict::done);
  EXPECT_FALSE(steps.is_logged_in(bob));
  EXPECT_EQ(harness.log_in(bob).verdict, Verdict::done);
}

TEST_F(SecondFactors, TheMaximumLifetimeCountsFromWhenItIsTurnedOnAndRenewalsDoNotExtendIt) {
  steps.pass_time(100 * kSessionHour_ms);
  steps.run(SetLoginPolicy{.max_session_hours = 48});
  steps.pass_time(48 * kSessionHour_ms - 1);
  EXPECT_EQ(harness.apply(RenewSession{bob.principal()}).verdict, Verdict::done);
  EXPECT_EQ(harness.log_in(ann).session_expires_at_unix_ms,
            harness.timestamp().wall_unix_ms + 48 * kSessionHour_ms);
  steps.pass_time(1);
  EXPECT_FALSE(steps.is_logged_in(bob));
  EXPECT_TRUE(steps.is_logged_in(ann));
}

TEST_F(SecondFactors, ADeviceLoginEndsWithTheLifetimeOfTheSessionThatApprovedIt) {
  steps.run(SetLoginPolicy{.max_session_hours = 1});
  steps.add_factor(bob);
  steps.pass_time(60'000);
  const TicketHash device{{1}};
  EXPECT_EQ(steps.complete(device), Verdict::login_expired);
  EXPECT_EQ(steps.verdict_for(bob, ApproveDeviceLogin{.ticket = device}), Verdict::done);
  EXPECT_EQ(steps.verdict_for(ann, ApproveDeviceLogin{.ticket = device}), Verdict::login_expired);
  EXPECT_EQ(steps.complete(device), Verdict::done);
  EXPECT_EQ(steps.latest.id, bob.id);
  steps.pass_time(kSessionHour_ms - 60'000);
  EXPECT_FALSE(steps.is_logged_in(steps.latest));
}

TEST_F(SecondFactors, CrashesAndDuplicatedEntriesNeverLetACodeWorkTwice) {
  const FactorId app = steps.add_factor(bob);
  steps.run(SetLoginPolicy{.max_session_hours = 1});
  std::mt19937 random(1);
  std::vector<TicketHash> tickets = {steps.ticket_for(bob)};
  std::set<std::uint32_t> accepted;
  for (std::uint32_t i = 0; i < 600; ++i) {
    const auto action = random() % 20;
    const auto step = static_cast<std::uint32_t>(100 + i / 10 + random() % 3);
    if (action == 0) {
      harness.crash_and_reopen();
      harness.replay();
    } else if (action == 1) {
      steps.pass_time(kLoginWindow_ms / 2);
      ASSERT_TRUE(harness.machine().commit());
    } else if (action < 5) {
      const std::size_t entry = 2 + random() % (harness.position().value() - 1);
      const CommandResult original = harness.results().at(entry - 1);
      const CommandResult duplicate = harness.apply_again(entry);
      if (std::holds_alternative<CompleteLogin>(decode_command(harness.log().back().command).value())) {
        // The duplicate must get the stored result, so that its code is not checked a second time.
        EXPECT_TRUE(duplicate.is_retry) << "entry " << entry;
        EXPECT_EQ(duplicate.verdict, original.verdict) << "entry " << entry;
        EXPECT_EQ(duplicate.position, original.position) << "entry " << entry;
      }
    } else if (action < 10) {
      tickets.push_back(steps.ticket_for(bob));
    } else if (steps.complete(tickets.at(tickets.size() - 1 - random() % 3 % tickets.size()), app, step) ==
               Verdict::done) {
      EXPECT_TRUE(accepted.insert(step).second) << "step " << step;
    }
  }
  EXPECT_GT(accepted.size(), 20U);
}

TEST_F(SecondFactors, ALoginAgesEvenWhileClusterTimeStandsStill) {
  ASSERT_EQ(steps.open(LogIn{.account = bob.id, .checked_version = bob.version, .origin = Origin()}),
            Verdict::done);
  harness.timestamp().wall_unix_ms += kLoginWindow_ms;
  EXPECT_EQ(steps.verdict_for(steps.latest, ApproveDeviceLogin{}), Verdict::recent_login_needed);
}

}  // namespace
}  // namespace parley::chat::testing
