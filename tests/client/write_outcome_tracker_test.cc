// Tests WriteOutcomeTracker with sequences of errors. It covers rule 6 of docs/protocol.md and scenario J22
// of tests/scenarios.md.
#include "client/write_outcome_tracker.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/limits.h"

namespace parley::client {
namespace {

using base::Code;

// The time in a request id that the client has just generated from its own clock.
constexpr std::int64_t kIdTime_ms = 1'700'000'000'000;
constexpr std::int64_t kDayAfter_ms = kIdTime_ms + base::kStoredResultLifetime_ms;

AttemptError refused(Code code, std::uint64_t position = 0) {
  AttemptError attempt{.error = base::refused(code, "R", "refused"), .delivery = Delivery::answered};
  attempt.error.position = base::Position(position);
  return attempt;
}
AttemptError lost_reply() {
  return {.error = base::outcome_unknown(Code::unavailable, "", "connection reset"),
          .delivery = Delivery::uncertain};
}
AttemptError unsent_attempt() {
  return {.error = base::refused(Code::unavailable, "NO_CONNECTION", "nobody there"),
          .delivery = Delivery::not_sent};
}
AttemptError wrong_clock_error() {
  AttemptError attempt = refused(Code::failed_precondition);
  attempt.error.server_time_unix_ms = 1'000;
  return attempt;
}

AttemptError forgotten(std::int64_t server_time_unix_ms) {
  AttemptError attempt{
      .error = base::outcome_unknown(Code::failed_precondition, "REQUEST_ID_FORGOTTEN", "old"),
      .delivery = Delivery::answered};
  attempt.error.server_time_unix_ms = server_time_unix_ms;
  attempt.error.position = base::Position(7);
  return attempt;
}

TEST(WriteOutcomeTracker, StopsAtNonRetryableRefusal) {
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(refused(Code::not_found)), RetryDecision::stop);
  EXPECT_FALSE(write.is_unknown());
  EXPECT_EQ(write.error().code, Code::not_found);
}

TEST(WriteOutcomeTracker, WrongPasswordIsNotRepeatedEvenIfTheOutcomeIsUnknown) {
  AttemptError wrong_password = refused(Code::unauthenticated);
  wrong_password.error.reason = "WRONG_PASSWORD";
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(lost_reply()), RetryDecision::retry);
  EXPECT_EQ(write.on_error(wrong_password), RetryDecision::stop);
  EXPECT_TRUE(write.is_unknown());
}

TEST(WriteOutcomeTracker, ReusedRequestIdResolvesUnknownOutcome) {
  WriteOutcomeTracker write(true, std::nullopt);
  EXPECT_EQ(write.on_error(lost_reply()), RetryDecision::retry);
  EXPECT_EQ(write.on_request_id_reused(refused(Code::invalid_argument).error), RetryDecision::stop);
  EXPECT_FALSE(write.is_unknown());
}

TEST(WriteOutcomeTracker, RetriesUnsentOrRefusedAttemptWithoutBecomingUnknown) {
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(unsent_attempt()), RetryDecision::retry);
  EXPECT_EQ(write.on_error(refused(Code::unavailable)), RetryDecision::retry);
  EXPECT_FALSE(write.is_unknown());
}

// A server is "foreign" if its address leads to another cluster, or to a port without the API. Such a server
// did not execute the write, and its error reveals nothing about earlier attempts.
TEST(WriteOutcomeTracker, ForeignServerCausesRetryAndKeepsOutcome) {
  AttemptError foreign = refused(Code::unauthenticated);
  foreign.is_foreign = true;
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(foreign), RetryDecision::retry);
  EXPECT_FALSE(write.is_unknown());
  EXPECT_EQ(write.on_error(lost_reply()), RetryDecision::retry);
  EXPECT_EQ(write.on_error(foreign), RetryDecision::retry);
  EXPECT_TRUE(write.is_unknown());
  // Once every server has turned out to be foreign, FailoverState clears this flag, so that the retries end.
  foreign.is_foreign = false;
  WriteOutcomeTracker last(false, kIdTime_ms);
  EXPECT_EQ(last.on_error(foreign), RetryDecision::stop);
  EXPECT_FALSE(last.is_unknown());
}

TEST(WriteOutcomeTracker, ErrorWithoutErrorInfoIsUnknown) {
  // An error without an ErrorInfo has an uncertain delivery, which overrides the error's own outcome.
  for (const base::Outcome outcome : {base::Outcome::unknown, base::Outcome::refused}) {
    AttemptError attempt = lost_reply();
    attempt.error.outcome = outcome;
    WriteOutcomeTracker write(false, kIdTime_ms);
    EXPECT_EQ(write.on_error(attempt), RetryDecision::retry);
    EXPECT_TRUE(write.is_unknown());
    EXPECT_EQ(write.error().outcome, base::Outcome::unknown);
  }
}

// Scenario J22: the first attempt commits, its reply is lost, and the retry is refused because of overload.
TEST(WriteOutcomeTracker, J22_LaterRefusalWithoutPositionNeverTurnsUnknownIntoRefused) {
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(lost_reply()), RetryDecision::retry);
  for (const Code code :
       {Code::resource_exhausted, Code::unavailable, Code::unauthenticated, Code::not_found}) {
    EXPECT_EQ(write.on_error(refused(code)), RetryDecision::retry);
    EXPECT_TRUE(write.is_unknown());
    EXPECT_EQ(write.error().outcome, base::Outcome::unknown);
  }
  EXPECT_EQ(write.on_error(unsent_attempt()), RetryDecision::retry);
  EXPECT_TRUE(write.is_unknown());
}

TEST(WriteOutcomeTracker, RefusalWithPositionIsFinalEvenAfterUnknown) {
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(lost_reply()), RetryDecision::retry);
  EXPECT_EQ(write.on_error(refused(Code::not_found, 17)), RetryDecision::stop);
  EXPECT_FALSE(write.is_unknown());
  EXPECT_EQ(write.error().outcome, base::Outcome::refused);
}

TEST(WriteOutcomeTracker, J22_UnknownFromEarlierCallStaysUnknown) {
  WriteOutcomeTracker write(true, std::nullopt);
  EXPECT_EQ(write.on_error(refused(Code::invalid_argument)), RetryDecision::retry);
  EXPECT_TRUE(write.is_unknown());
}

TEST(WriteOutcomeTracker, ReplacesOwnRequestIdOnceAndOnlyWhileRefused) {
  WriteOutcomeTracker fresh(false, kIdTime_ms);
  EXPECT_EQ(fresh.on_error(wrong_clock_error()), RetryDecision::retry_with_new_id);
  EXPECT_EQ(fresh.on_error(wrong_clock_error()), RetryDecision::stop)
      << "only one retry: an id based on the server's time must be valid";
  EXPECT_FALSE(fresh.is_unknown());

  WriteOutcomeTracker after_unknown(false, kIdTime_ms);
  EXPECT_EQ(after_unknown.on_error(lost_reply()), RetryDecision::retry);
  EXPECT_EQ(after_unknown.on_error(wrong_clock_error()), RetryDecision::stop);
  EXPECT_TRUE(after_unknown.is_unknown());

  WriteOutcomeTracker callers_own_id(false, std::nullopt);
  EXPECT_EQ(callers_own_id.on_error(wrong_clock_error()), RetryDecision::stop);
}

TEST(WriteOutcomeTracker, ReplacesRequestIdThatWasTooOldWhenGenerated) {
  WriteOutcomeTracker write(false, kIdTime_ms);
  EXPECT_EQ(write.on_error(forgotten(kDayAfter_ms + 1)), RetryDecision::retry_with_new_id);
  EXPECT_FALSE(write.is_unknown());
  EXPECT_EQ(write.error().outcome, base::Outcome::refused);
  EXPECT_EQ(write.on_error(forgotten(kDayAfter_ms + 1)), RetryDecision::stop);
  EXPECT_TRUE(write.is_unknown());

  WriteOutcomeTracker after_refusals(false, kIdTime_ms);
  EXPECT_EQ(after_refusals.on_error(unsent_attempt()), RetryDecision::retry);
  EXPECT_EQ(after_refusals.on_error(refused(Code::unavailable)), RetryDecision::retry);
  EXPECT_EQ(after_refusals.on_error(forgotten(kDayAfter_ms + 1)), RetryDecision::retry_with_new_id);
  EXPECT_EQ(after_refusals.on_error(lost_reply()), RetryDecision::retry)
      << "the request is retried with the new id";
  EXPECT_TRUE(after_refusals.is_unknown());
}

TEST(WriteOutcomeTracker, ForgottenIdIsUnknownIfWriteMayHaveBeenExecuted) {
  WriteOutcomeTracker after_unknown(false, kIdTime_ms);
  EXPECT_EQ(after_unknown.on_error(lost_reply()), RetryDecision::retry);
  EXPECT_EQ(after_unknown.on_error(forgotten(kDayAfter_ms + 1)), RetryDecision::stop);
  EXPECT_TRUE(after_unknown.is_unknown());

  WriteOutcomeTracker earlier_call(true, std::nullopt);
  EXPECT_EQ(earlier_call.on_error(forgotten(kDayAfter_ms + 1)), RetryDecision::stop);
  EXPECT_TRUE(earlier_call.is_unknown());

  WriteOutcomeTracker callers_own_id(false, std::nullopt);
  EXPECT_EQ(callers_own_id.on_error(forgotten(kDayAfter_ms + 1)), RetryDecision::stop);
  EXPECT_TRUE(callers_own_id.is_unknown());

  WriteOutcomeTracker recent_id(false, kIdTime_ms);
  EXPECT_EQ(recent_id.on_error(forgotten(kDayAfter_ms)), RetryDecision::stop) << "it may have been executed";
  EXPECT_TRUE(recent_id.is_unknown());

  AttemptError sent_twice = forgotten(kDayAfter_ms + 1);
  sent_twice.error.position = {};
  WriteOutcomeTracker forwarded_twice(false, kIdTime_ms);
  EXPECT_EQ(forwarded_twice.on_error(sent_twice), RetryDecision::stop);
  EXPECT_TRUE(forwarded_twice.is_unknown());
}

}  // namespace
}  // namespace parley::client
