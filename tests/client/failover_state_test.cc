// Tests FailoverState with a fake clock: when it retries, when it gives up, and which error it reports.
#include "client/failover_state.h"

#include <gtest/gtest.h>

#include <string>

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr FailoverState::Time kStart{seconds(100)};

AttemptError node_error(base::Code code, const std::string& message, bool is_foreign = false) {
  return {.error = base::refused(code, "TEST", message),
          .delivery = Delivery::answered,
          .is_foreign = is_foreign};
}
AttemptError no_connection() {
  return {.error = base::refused(base::Code::unavailable, "NO_CONNECTION", "cannot connect"),
          .delivery = Delivery::not_sent};
}

class FailoverStateTest : public ::testing::Test {
 protected:
  AttemptError fail(std::size_t server, AttemptError failure, bool connection_refused = false) {
    failover_.begin_attempt(server);
    return failover_.record_failure(std::move(failure), connection_refused, now_);
  }
  [[nodiscard]] std::string reported_message(const AttemptError& last) const {
    return failover_.error_to_report(last.error).message;
  }

  FailoverState::Time now_ = kStart;
  FailoverState failover_{2, {.deadline = kStart + seconds(10), .unreachable_timeout = milliseconds(1'000)}};
};

TEST_F(FailoverStateTest, ClusterIsUnreachableOnceAllServersRefusedForLongEnough) {
  EXPECT_FALSE(failover_.is_cluster_unreachable(now_));
  fail(0, no_connection(), true);
  now_ += seconds(5);
  EXPECT_FALSE(failover_.is_cluster_unreachable(now_)) << "the other server has not been tried";
  fail(1, no_connection(), true);
  EXPECT_FALSE(failover_.is_cluster_unreachable(now_ + milliseconds(999)));
  EXPECT_TRUE(failover_.is_cluster_unreachable(now_ + milliseconds(1'000)));
  fail(0, no_connection());
  EXPECT_FALSE(failover_.is_cluster_unreachable(now_ + seconds(9)))
      << "one server is silent, but not known to be down";
}

TEST_F(FailoverStateTest, TriesOtherServerAtOnceThenBacksOff) {
  fail(0, no_connection(), true);
  EXPECT_EQ(failover_.next_attempt_time(now_, milliseconds(0)), now_);
  fail(1, no_connection(), true);
  EXPECT_EQ(failover_.next_attempt_time(now_, milliseconds(0)), now_ + milliseconds(50));
  EXPECT_EQ(failover_.next_attempt_time(now_, milliseconds(300)), now_ + milliseconds(300))
      << "the server requested this delay";
  for (std::size_t i = 0; i < 20; ++i) {
    fail(i % 2, node_error(base::Code::unavailable, "no leader"));
  }
  EXPECT_EQ(failover_.next_attempt_time(now_, milliseconds(0)), now_ + milliseconds(500));
}

TEST_F(FailoverStateTest, StartsNoAttemptTooCloseToDeadline) {
  fail(0, no_connection(), true);
  failover_.set_min_attempt_time(milliseconds(100));
  EXPECT_TRUE(failover_.next_attempt_time(kStart + milliseconds(9'899), milliseconds(0)));
  EXPECT_FALSE(failover_.next_attempt_time(kStart + milliseconds(9'900), milliseconds(0)));
  EXPECT_EQ(failover_.connect_deadline(), kStart + milliseconds(9'900));
}

TEST_F(FailoverStateTest, ReportsNoLeaderErrorRatherThanDeadServer) {
  fail(0, node_error(base::Code::unavailable, "no leader"));
  EXPECT_EQ(reported_message(fail(1, no_connection(), true)), "no leader");
  EXPECT_EQ(reported_message(fail(0, node_error(base::Code::not_found, "no such account"))),
            "no such account");
}

TEST_F(FailoverStateTest, ReportsForeignServerErrorOnlyIfAllAreForeign) {
  fail(0, no_connection());
  const AttemptError one = fail(1, node_error(base::Code::unauthenticated, "another cluster's token", true));
  EXPECT_TRUE(one.is_foreign);
  EXPECT_EQ(reported_message(one), "cannot connect");
  const AttemptError all = fail(0, node_error(base::Code::unauthenticated, "another cluster's token", true));
  EXPECT_FALSE(all.is_foreign);
  EXPECT_EQ(reported_message(all), "another cluster's token");
  EXPECT_FALSE(failover_.is_cluster_unreachable(now_ + seconds(9)));
}

TEST_F(FailoverStateTest, ReportedErrorKeepsOutcomeOfCall) {
  fail(0, node_error(base::Code::unavailable, "no leader"));
  AttemptError last = fail(1, no_connection(), true);
  last.error.outcome = base::Outcome::unknown;
  EXPECT_EQ(failover_.error_to_report(last.error).outcome, base::Outcome::unknown);
}

}  // namespace
}  // namespace parley::client
