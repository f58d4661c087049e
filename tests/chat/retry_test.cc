// Tests that the state machine executes each request id exactly once. See rules 4 and 5 in docs/protocol.md,
// and scenarios J5 and J16 in tests/scenarios.md.
#include <gmock/gmock.h>

#include "base/limits.h"
#include "chat/model/errors.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using testing::User;

// Retries the command at the log position `entry` by applying it again. Expects the original result `first`,
// no new events, and no changed rows outside the table `state`, which holds the applied position.
void expect_retry(ChatHarness& harness, std::size_t entry, const CommandResult& first) {
  const std::string before = harness.dump_state({"state"});
  const std::size_t events = harness.events.size();
  harness.timestamp().wall_unix_ms += 5;
  harness.timestamp().cluster_time_ms += 5;
  CommandResult again = harness.apply_again(entry);
  EXPECT_TRUE(again.is_retry);
  again.is_retry = false;
  again.server_time_unix_ms = first.server_time_unix_ms;
  EXPECT_EQ(again, first);
  EXPECT_EQ(harness.events.size(), events);
  EXPECT_EQ(harness.dump_state({"state"}), before);
}

struct Retry : ::testing::Test {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  User bob = harness.create_account("bob");
};

TEST_F(Retry, RepeatedCommandReturnsItsFirstResult) {
  std::vector<std::pair<std::size_t, CommandResult>> first_results;
  const auto keep = [&](const CommandResult& result) {
    first_results.emplace_back(harness.position().value(), result);
  };
  const MessageId one = harness.send(ada, bob);
  const MessageId two = harness.send(ada, bob);
  keep(harness.try_send(ada, "bob", "kept"));
  keep(harness.try_send(ada, "nobody"));
  keep(harness.try_send(ada, "ada"));
  keep(harness.mark_read(bob, {two, MessageId(7'777), one}));
  keep(harness.mark_read(bob, {MessageId(7'777)}));
  keep(harness.delete_messages(ada, {one, MessageId(7'777)}));
  keep(harness.delete_messages(ada, {one}));
  User second_login = ada;
  keep(harness.log_in(second_login));
  keep(harness.apply(CreateAccount{.request = harness.new_request_key(),
                                   .name = "new",
                                   .password_hash = "h",
                                   .session = harness.new_session()}));
  keep(harness.apply(CreateAccount{.request = harness.new_request_key(),
                                   .name = "ada",
                                   .password_hash = "h",
                                   .session = harness.new_session()}));
  keep(harness.apply(ChangePassword{.request = harness.new_request_key(),
                                    .principal = ada.principal(),
                                    .checked_version = PasswordVersion(1),
                                    .new_password_hash = "n"}));
  keep(harness.apply(LogOut{.request = harness.new_request_key(), .principal = ada.principal()}));
  keep(harness.delete_account(bob));
  for (const auto& [entry, first] : first_results) {
    SCOPED_TRACE("entry " + std::to_string(entry));
    expect_retry(harness, entry, first);
  }
  // The results must also survive a sweep and a restart.
  (void)harness.sweep_all();
  ASSERT_TRUE(harness.machine().commit().has_value());
  harness.crash_and_reopen();
  for (const auto& [entry, first] : first_results) {
    SCOPED_TRACE("entry " + std::to_string(entry) + ", later");
    expect_retry(harness, entry, first);
  }
}

TEST_F(Retry, J5_RetriedSendReturnsFirstResultAfterRecipientIsDeleted) {
  const auto first = harness.try_send(ada, "bob", "hello bob");
  const std::size_t entry = harness.position().value();
  (void)harness.delete_account(bob);
  (void)harness.sweep_all();
  const auto again = harness.apply_again(entry);
  EXPECT_EQ(again.verdict, Verdict::done);
  EXPECT_EQ(again.message, first.message);
  EXPECT_EQ(again.position, first.position);
}

// Rule 5: before a node refuses a write with an invalid token, it looks for a stored result.
TEST_F(Retry, J5_FindsStoredResultAfterTheSessionEnded) {
  LogOut log_out{.request = harness.new_request_key(), .principal = ada.principal()};
  const auto first = harness.apply(log_out);
  log_out.request.content_digest = content_digest(log_out);
  log_out.principal.account = {};  // The session has ended, so a node cannot determine its account.
  const auto found = harness.read().stored_result(log_out);
  ASSERT_TRUE(found.has_value() && found->has_value());
  EXPECT_EQ((*found)->position, first.position);
  EXPECT_EQ((*found)->account, ada.id);
  log_out.principal.session = bob.session;
  EXPECT_FALSE(harness.read().stored_result(log_out)->has_value()) << "the result belongs to another account";
}

TEST_F(Retry, J5_FindsStoredResultAfterThePasswordBecameInvalid) {
  ChangePassword change{.request = harness.new_request_key(),
                        .principal = ada.principal(),
                        .checked_version = PasswordVersion(1),
                        .new_password_hash = "n"};
  const auto changed = harness.apply(change);
  change.request.content_digest = content_digest(change);
  // A node sets `checked_version` only after it has verified the password. The retry carries the old
  // password, which is now wrong, so the field stays empty.
  change.checked_version = {};
  EXPECT_EQ(harness.read().stored_result(change)->value().position, changed.position);
  DeleteAccount erase{.request = harness.new_request_key(),
                      .principal = ada.principal(),
                      .checked_version = PasswordVersion(2)};
  const auto erased = harness.apply(erase);
  erase.request.content_digest = content_digest(erase);
  erase.principal.account = {};
  EXPECT_EQ(harness.read().stored_result(erase)->value().position, erased.position);
  erase.request.content_digest += 1;
  EXPECT_EQ(harness.read().stored_result(erase)->value().verdict, Verdict::request_id_reused);
}

TEST_F(Retry, SecondCreateAccountAttemptOpensNoSessionAndKeepsThePassword) {
  CreateAccount create{.request = harness.new_request_key(),
                       .name = "new",
                       .password_hash = "first",
                       .session = harness.new_session()};
  const auto first = harness.apply(create);
  // A second attempt has a new session token, and its password is hashed with a new salt. The hashes then
  // differ even for the same password, so the state machine cannot compare the passwords. It returns
  // created_by_earlier_attempt, and the service then verifies the password.
  create.password_hash = "second";
  create.session = harness.new_session();
  const auto again = harness.apply(create);
  EXPECT_EQ(again.verdict, Verdict::created_by_earlier_attempt);
  EXPECT_EQ(again.account, first.account);
  EXPECT_EQ(again.position, first.position);
  EXPECT_FALSE(harness.read().session(create.session)->has_value());
  EXPECT_EQ(harness.read().credentials("new")->value().password_hash, "first");
  // If the service finds that the retry's password differs from the account's, the client gets this error. It
  // reveals nothing about the first attempt.
  const auto error = to_error(again);
  EXPECT_EQ(error.code, base::Code::invalid_argument);
  EXPECT_TRUE(error.position.is_none());
  create.request.content_digest = content_digest(create);
  EXPECT_EQ(harness.read().stored_result(create)->value().verdict, Verdict::created_by_earlier_attempt);
}

TEST_F(Retry, RejectsRequestIdReusedWithOtherContent) {
  SendMessage send{
      .request = harness.new_request_key(), .principal = ada.principal(), .recipient = "bob", .body = "one"};
  EXPECT_EQ(harness.apply(send).verdict, Verdict::done);
  send.body = "two";
  const auto other = harness.apply(send);
  EXPECT_EQ(other.verdict, Verdict::request_id_reused);
  EXPECT_EQ(to_error(other), request_id_reused());
  EXPECT_EQ(harness.message_ids(bob).size(), 1U);
  // Request ids are scoped to an account, so another account may use the same id.
  SendMessage by_bob{
      .request = {.id = send.request.id}, .principal = bob.principal(), .recipient = "ada", .body = "three"};
  EXPECT_EQ(harness.apply(by_bob).verdict, Verdict::done);
}

TEST_F(Retry, AuthenticationFailureIsNotStored) {
  const SessionHash old = ada.session;
  SendMessage send{.request = harness.new_request_key(),
                   .principal = {.account = ada.id, .session = harness.new_session()},
                   .recipient = "bob",
                   .body = "one"};
  const auto refused = harness.apply(send);
  EXPECT_EQ(refused.verdict, Verdict::session_ended);
  EXPECT_TRUE(to_error(refused).position.is_none());
  send.principal.session = old;
  EXPECT_EQ(harness.apply(send).verdict, Verdict::done);
}

TEST_F(Retry, RetryFromAnotherSessionOfTheAccountReturnsFirstResult) {
  SendMessage send{
      .request = harness.new_request_key(), .principal = ada.principal(), .recipient = "bob", .body = "one"};
  const auto first = harness.apply(send);
  (void)harness.log_in(ada);
  send.principal = ada.principal();
  const auto again = harness.apply(send);
  EXPECT_EQ(again.message, first.message);
  EXPECT_EQ(harness.message_ids(bob).size(), 1U);
}

TEST_F(Retry, RejectsRequestIdTooFarInTheFuture) {
  const std::int64_t wall_ms = harness.timestamp().wall_unix_ms;
  const auto send_at = [&](std::int64_t unix_ms) {
    return harness.apply(SendMessage{.request = {.id = harness.request_id_at(unix_ms)},
                                     .principal = ada.principal(),
                                     .recipient = "bob",
                                     .body = "x"});
  };
  EXPECT_EQ(send_at(wall_ms + base::kMaxRequestIdAhead_ms).verdict, Verdict::done);
  const auto ahead = send_at(wall_ms + base::kMaxRequestIdAhead_ms + 1);
  EXPECT_EQ(ahead.verdict, Verdict::request_id_ahead);
  const auto error = to_error(ahead);
  EXPECT_EQ(error.code, base::Code::failed_precondition);
  EXPECT_EQ(error.outcome, base::Outcome::refused);
  EXPECT_EQ(error.server_time_unix_ms, wall_ms);
  EXPECT_TRUE(error.position.is_none()) << "the same id is valid a minute later";
  EXPECT_EQ(send_at(1).verdict, Verdict::done) << "no id has been forgotten yet, so an old id counts as new";
}

TEST_F(Retry, J16_ForgottenRequestIdIsNeverExecutedAgain) {
  const auto first = harness.try_send(ada, "bob");
  const std::size_t entry = harness.position().value();
  harness.timestamp().cluster_time_ms += base::kStoredResultLifetime_ms - 1;
  (void)harness.apply(Tick{});
  EXPECT_FALSE(harness.machine().has_sweep_work());
  EXPECT_EQ(harness.apply_again(entry).position, first.position);
  harness.timestamp().cluster_time_ms += 1;
  (void)harness.apply(Tick{});
  (void)harness.sweep_all();
  const auto again = harness.apply_again(entry);
  EXPECT_EQ(again.verdict, Verdict::request_id_forgotten);
  const auto error = to_error(again);
  EXPECT_EQ(error.reason, "REQUEST_ID_FORGOTTEN");
  EXPECT_EQ(error.code, base::Code::failed_precondition);
  EXPECT_EQ(error.outcome, base::Outcome::unknown);
  EXPECT_FALSE(error.position.is_none());
  EXPECT_EQ(harness.message_ids(bob).size(), 1U);
}

// The leader's wall clock jumps a year ahead and is then corrected.
TEST_F(Retry, J16_ClientsRecoverAfterLeaderClockWasAYearAhead) {
  constexpr std::int64_t kYear_ms = 365LL * 24 * 3600 * 1000;
  const std::int64_t wall_ms = harness.timestamp().wall_unix_ms;
  harness.timestamp().wall_unix_ms = wall_ms + kYear_ms;
  EXPECT_EQ(harness.try_send(ada, "bob").verdict, Verdict::done);
  harness.timestamp().wall_unix_ms = wall_ms;
  EXPECT_EQ(harness.try_send(ada, "bob").verdict, Verdict::done)
      << "clients with correct clocks are unaffected";
  EXPECT_TRUE(harness.read().session(ada.session)->has_value());
  // Request ids are ordered by the time that they contain, and the harness takes that time from the leader's
  // clock. So the first send's id is a year ahead. After an idle day, the stored result of that send is
  // forgotten. The state machine then treats every lower id as forgotten too. A new id with the correct time
  // is lower, so it is refused.
  harness.timestamp().cluster_time_ms += base::kStoredResultLifetime_ms;
  (void)harness.apply(Tick{});
  (void)harness.sweep_all();
  const auto refused = harness.try_send(ada, "bob");
  EXPECT_EQ(refused.verdict, Verdict::request_id_forgotten);
  const std::int64_t server_time_ms = to_error(refused).server_time_unix_ms;
  for (int i = 0; i < 3; ++i) {
    const auto sent = harness.apply(SendMessage{.request = {.id = harness.request_id_at(server_time_ms)},
                                                .principal = ada.principal(),
                                                .recipient = "bob",
                                                .body = "by server_time"});
    EXPECT_EQ(sent.verdict, Verdict::done) << "an id based on server_time is valid";
  }
  EXPECT_TRUE(harness.read().session(ada.session)->has_value()) << "no session expired early";
}

TEST_F(Retry, J16_LeaderClockTwoDaysBehindAffectsNoExpiry) {
  harness.timestamp().wall_unix_ms -= 2LL * 24 * 3600 * 1000;
  EXPECT_EQ(harness.try_send(ada, "bob").verdict, Verdict::done);
  EXPECT_TRUE(harness.read().session(ada.session)->has_value());
  EXPECT_EQ(harness.machine().next_expiry_cluster_time_ms(),
            harness.timestamp().cluster_time_ms + base::kStoredResultLifetime_ms);
}

TEST(RetryLimit, ForgetsTheLowestRequestIdsBeyondTheLimit) {
  ChatHarness harness(FormatLimits{.max_results = 10, .max_results_forgotten_at_once = 2});
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const std::size_t first = harness.position().value();
  for (int i = 0; i < 8; ++i) {
    harness.timestamp().wall_unix_ms += 1;
    (void)harness.send(ada, bob);
  }
  EXPECT_EQ(harness.apply_again(first).verdict, Verdict::done) << "ten are kept";
  harness.timestamp().wall_unix_ms += 1;
  (void)harness.send(ada, bob);
  EXPECT_EQ(harness.apply_again(2).verdict, Verdict::request_id_forgotten)
      << "the result with the lowest id was dropped";
  EXPECT_EQ(harness.apply_again(first).verdict, Verdict::done);
  EXPECT_FALSE(harness.machine().has_sweep_work());
}

}  // namespace
}  // namespace parley::chat
