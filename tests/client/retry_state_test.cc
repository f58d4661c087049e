// Tests RetryState with a fake clock: when it retries, when it gives up, and which error it reports.
#include "client/retry_state.h"

#include <gtest/gtest.h>

#include <string>

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Attempts::Time kStart{seconds(100)};

AttemptError answer(base::Code code, const std::string& message, bool is_stranger = false) {
  return {.error = base::refused(code, "TEST", message),
          .reached = Reached::answered,
          .is_stranger = is_stranger};
}
AttemptError no_connection() {
  return {.error = base::refused(base::Code::unavailable, "NO_CONNECTION", "cannot connect"),
          .reached = Reached::no};
}

class AttemptsTest : public ::testing::Test {
 protected:
  AttemptError fail(std::size_t server, AttemptError failure, bool was_refused = false) {
    attempts_.begin(server);
    return attempts_.failed(std::move(failure), was_refused, now_);
  }
  [[nodiscard]] std::string told(const AttemptError& last) const {
    return attempts_.to_tell(last.error).message;
  }

  Attempts::Time now_ = kStart;
  Attempts attempts_{2, {.deadline = kStart + seconds(10), .nobody_after = milliseconds(1'000)}};
};

TEST_F(AttemptsTest, ClusterIsUnreachableOnceAllServersRefusedForLongEnough) {
  EXPECT_FALSE(attempts_.is_nobody_there(now_));
  fail(0, no_connection(), true);
  now_ += seconds(5);
  EXPECT_FALSE(attempts_.is_nobody_there(now_)) << "the other one was not asked";
  fail(1, no_connection(), true);
  EXPECT_FALSE(attempts_.is_nobody_there(now_ + milliseconds(999)));
  EXPECT_TRUE(attempts_.is_nobody_there(now_ + milliseconds(1'000)));
  fail(0, no_connection());
  EXPECT_FALSE(attempts_.is_nobody_there(now_ + seconds(9))) << "one is silent, and not away";
}

TEST_F(AttemptsTest, TriesOtherServerAtOnceThenBacksOff) {
  fail(0, no_connection(), true);
  EXPECT_EQ(attempts_.next(now_, milliseconds(0)), now_);
  fail(1, no_connection(), true);
  EXPECT_EQ(attempts_.next(now_, milliseconds(0)), now_ + milliseconds(50));
  EXPECT_EQ(attempts_.next(now_, milliseconds(300)), now_ + milliseconds(300)) << "the server asked for it";
  for (std::size_t i = 0; i < 20; ++i) {
    fail(i % 2, answer(base::Code::unavailable, "no leader"));
  }
  EXPECT_EQ(attempts_.next(now_, milliseconds(0)), now_ + milliseconds(500));
}

TEST_F(AttemptsTest, StartsNoAttemptTooCloseToDeadline) {
  fail(0, no_connection(), true);
  attempts_.need(milliseconds(100));
  EXPECT_TRUE(attempts_.next(kStart + milliseconds(9'899), milliseconds(0)));
  EXPECT_FALSE(attempts_.next(kStart + milliseconds(9'900), milliseconds(0)));
  EXPECT_EQ(attempts_.connected_by(), kStart + milliseconds(9'900));
}

TEST_F(AttemptsTest, ReportsNoLeaderErrorRatherThanDeadServer) {
  fail(0, answer(base::Code::unavailable, "no leader"));
  EXPECT_EQ(told(fail(1, no_connection(), true)), "no leader");
  EXPECT_EQ(told(fail(0, answer(base::Code::not_found, "no such account"))), "no such account");
}

TEST_F(AttemptsTest, ReportsForeignServerErrorOnlyIfAllAreForeign) {
  fail(0, no_connection());
  const AttemptError one = fail(1, answer(base::Code::unauthenticated, "another cluster's token", true));
  EXPECT_TRUE(one.is_stranger);
  EXPECT_EQ(told(one), "cannot connect");
  const AttemptError all = fail(0, answer(base::Code::unauthenticated, "another cluster's token", true));
  EXPECT_FALSE(all.is_stranger);
  EXPECT_EQ(told(all), "another cluster's token");
  EXPECT_FALSE(attempts_.is_nobody_there(now_ + seconds(9)));
}

TEST_F(AttemptsTest, ReportedErrorKeepsOutcomeOfCall) {
  fail(0, answer(base::Code::unavailable, "no leader"));
  AttemptError last = fail(1, no_connection(), true);
  last.error.outcome = base::Outcome::unknown;
  EXPECT_EQ(attempts_.to_tell(last.error).outcome, base::Outcome::unknown);
}

}  // namespace
}  // namespace parley::client
