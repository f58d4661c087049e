// Tests the limits on how fast bots, incoming hooks and people may send.
#include <gmock/gmock.h>

#include <cstdint>
#include <limits>
#include <string>

#include "tests/chat/integrations/integration_fixture.h"

namespace parley::chat::testing {
namespace {

class SendRateLimits : public IntegrationFixture {
 protected:
  // Repeats `write` until it is rate limited, and returns how many times it succeeded. Gives up at `at_most`.
  static int count_accepted(const auto& write, int at_most = 50) {
    for (int count = 0; count < at_most; ++count) {
      if (const Verdict verdict = write().verdict; verdict != Verdict::done) {
        EXPECT_EQ(verdict, Verdict::rate_limited);
        return count;
      }
    }
    return at_most;
  }
  int count_sends(const User& user, int at_most = 50) {
    return count_accepted([&] { return harness_.send_to_room(user, room_, "text"); }, at_most);
  }
  int count_posts(HookId hook, const std::string& token) {
    return count_accepted([&] { return harness_.apply(hook_post(hook, token)); });
  }
};

TEST_F(SendRateLimits, ByDefaultOnlyBotsAreLimited) {
  EXPECT_EQ(count_sends(bob_, 2'100), 2'100);
  EXPECT_FALSE(has_rows("send_budget"));
  EXPECT_EQ(count_sends(bot_, 2'100), 2'000);
  advance_time(1'000);
  EXPECT_EQ(count_sends(bot_), 10);
}

TEST_F(SendRateLimits, TheBudgetRefillsInClusterTimeUpToTheBurst) {
  administer<SetRateLimits>(RateLimit{2, 3});
  EXPECT_EQ(count_sends(bot_), 3);
  advance_time(29'999);
  harness_.timestamp().wall_unix_ms += 3'600'000;
  EXPECT_EQ(count_sends(bot_), 0) << "the wall clock has no effect";
  advance_time(1);
  EXPECT_EQ(count_sends(bot_), 1);
  advance_time(3'600'000);
  EXPECT_EQ(count_sends(bot_), 3);
}

TEST_F(SendRateLimits, TheHighestRateDoesNotOverflowAfterALongPause) {
  administer<SetRateLimits>(RateLimit{kMaxRateLimit, 2});
  EXPECT_EQ(count_sends(bot_), 2);
  harness_.timestamp().cluster_time_ms = std::numeric_limits<std::int64_t>::max() / 4;
  EXPECT_EQ(count_sends(bot_), 2);
}

TEST_F(SendRateLimits, ARefusalChangesNothingAndItsRetrySucceedsLater) {
  administer<SetRateLimits>(RateLimit{60, 1});
  post(bot_);
  const std::string rows = harness_.dump_state({"state"});
  const CommandResult refused = harness_.send_to_room(bot_, room_, "text");
  EXPECT_EQ(harness_.dump_state({"state"}), rows);
  const base::Error error = to_error(refused);
  EXPECT_EQ(error.reason, "RATE_LIMITED");
  EXPECT_FALSE(error.is_final());
  advance_time(error.retry_after_ms);
  EXPECT_EQ(harness_.apply_again(refused.position.value()).verdict, Verdict::done);
}

TEST_F(SendRateLimits, RetriesRefusalsAndRetractionsCostNothing) {
  administer<SetRateLimits>(RateLimit{1, 3});
  EXPECT_EQ(try_post(bot_, {.room = RoomId(9'999)}).verdict, Verdict::no_such_room);
  // post() and expect_done() apply each command twice, so these calls also check that a retry costs nothing.
  const MessageId message = post(bot_);
  expect_done<ChangeMessage>(bot_, message, MessageChange::edit, "new text");
  expect_done<ChangeMessage>(bot_, message, MessageChange::react, "👍");
  EXPECT_EQ(harness_.apply_as<ChangeMessage>(bot_, message, MessageChange::pin).verdict,
            Verdict::rate_limited);
  expect_done<SetMemberState>(bot_, room_, message);
  expect_done<ChangeMessage>(bot_, message, MessageChange::retract);
}

TEST_F(SendRateLimits, EachHookHasItsOwnBudgetAndRepliesHaveNone) {
  administer<SetRateLimits>(RateLimit{1, 2});
  const HookId runaway = create_incoming_hook("runaway");
  EXPECT_EQ(run(hook_post(runaway, "runaway", "alert", "key")).verdict, Verdict::done);
  EXPECT_EQ(count_posts(runaway, "runaway"), 1);
  EXPECT_EQ(run(hook_post(runaway, "runaway", "alert", "key")).verdict, Verdict::done) << "a repeated post";
  EXPECT_EQ(count_posts(create_incoming_hook("other"), "other"), 2);
  EXPECT_EQ(count_sends(bot_), 2);
  const HookId outgoing = create_calling_hook();
  const auto answer_new_message = [&] {
    return harness_.apply(hook_reply(outgoing, harness_.send_to_room(bob_, room_, "question").message.id));
  };
  EXPECT_EQ(count_accepted(answer_new_message, 5), 5);
}

TEST_F(SendRateLimits, AnAdminCanLimitPeopleAndLiftTheLimitForBots) {
  const IntegrationSettings expected{.bots = {}, .people = {10, 4}};
  administer<SetRateLimits>(expected.bots);
  const Position changed = administer<SetRateLimits>(std::nullopt, expected.people);
  administer<SetRateLimits>(expected.bots, expected.people);  // Changes nothing.
  expect_audited(changed, AuditAction::set_rate_limits, {});
  EXPECT_EQ(harness_.read().integration_settings().value(), expected);
  EXPECT_EQ(count_sends(bob_), 4);
  harness_.log_in(bob_);
  EXPECT_EQ(count_sends(bob_), 0) << "all sessions share the account's budget";
  EXPECT_EQ(count_sends(bot_), 50);
  harness_.delete_account(bob_);
  EXPECT_FALSE(has_rows("send_budget"));
}

TEST_F(SendRateLimits, LimitsAndBudgetsSurviveARestart) {
  administer<SetRateLimits>(RateLimit{1, 2});
  post(bot_);
  harness_.crash_and_reopen();
  harness_.replay();
  EXPECT_EQ(count_sends(bot_), 1);
}

}  // namespace
}  // namespace parley::chat::testing
