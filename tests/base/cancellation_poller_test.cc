// Tests when the token of a CancellationPoller is stopped.
#include "base/threads/cancellation_poller.h"

#include <gtest/gtest.h>

#include <atomic>

#include "tests/support/wait_until.h"

namespace parley::base {
namespace {

using parley::testing::wait_until;

TEST(CancellationPoller, StopsOnlyAfterALaterPollReportsTheCancellation) {
  std::atomic<int> polls = 0;
  std::atomic<bool> is_cancelled = false;
  const auto poll = [&] {
    ++polls;
    return is_cancelled.load();
  };
  const CancellationPoller poller({}, poll, std::chrono::milliseconds(1));
  ASSERT_TRUE(wait_until([&] { return polls >= 3; }));
  EXPECT_FALSE(poller.token().stop_requested());
  is_cancelled = true;
  EXPECT_TRUE(wait_until([&] { return poller.token().stop_requested(); }));
}

TEST(CancellationPoller, ForwardsAStopWithoutWaitingForThePoll) {
  std::stop_source source;
  const CancellationPoller poller(source.get_token(), [] { return false; }, std::chrono::hours(1));
  EXPECT_FALSE(poller.token().stop_requested());
  source.request_stop();
  EXPECT_TRUE(poller.token().stop_requested());
}

}  // namespace
}  // namespace parley::base
