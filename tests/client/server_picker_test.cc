// Tests the order in which ServerPicker picks servers, and how it skips those that failed.
#include "client/server_picker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;

constexpr SkipTimes kSkip{.initial = milliseconds(100), .max = milliseconds(300)};

std::vector<std::size_t> picks(ServerPicker& servers, ServerPicker::Time now, int count) {
  std::vector<std::size_t> result;
  for (int i = 0; i < count; ++i) {
    result.push_back(servers.pick(now));
  }
  return result;
}

TEST(ServerPicker, PicksServersRoundRobin) {
  ServerPicker servers(3, 4, kSkip);
  EXPECT_THAT(picks(servers, {}, 6), ElementsAre(1, 2, 0, 1, 2, 0));
}

TEST(ServerPicker, SkipsFailedServerWithExponentialBackoff) {
  ServerPicker servers(3, 0, kSkip);
  ServerPicker::Time now{std::chrono::hours(1)};
  servers.record_failure(1, now);
  EXPECT_THAT(picks(servers, now, 4), ElementsAre(0, 2, 0, 2));
  now += milliseconds(100);
  EXPECT_THAT(picks(servers, now, 3), ElementsAre(0, 1, 2));
  servers.record_failure(1, now);
  EXPECT_THAT(picks(servers, now + milliseconds(199), 3), ElementsAre(0, 2, 0));
  servers.record_success(1);
  EXPECT_THAT(picks(servers, now, 3), ElementsAre(1, 2, 0));
}

TEST(ServerPicker, PicksEarliestToRecoverWhenAllHaveFailed) {
  ServerPicker servers(2, 0, kSkip);
  const ServerPicker::Time now{std::chrono::hours(1)};
  servers.record_failure(0, now);
  servers.record_failure(1, now + milliseconds(10));
  EXPECT_FALSE(servers.any_healthy(now));
  EXPECT_EQ(servers.pick(now), 0U);
  EXPECT_EQ(servers.pick(now, 0), 1U);
}

TEST(ServerPicker, AvoidsServerOnlyIfAnotherIsHealthy) {
  ServerPicker one(1, 0, kSkip);
  EXPECT_EQ(one.pick({}, 0), 0U);
  ServerPicker two(2, 0, kSkip);
  const ServerPicker::Time now{std::chrono::hours(1)};
  EXPECT_EQ(two.pick(now, 0), 1U);
  two.record_failure(1, now);
  EXPECT_EQ(two.pick(now, 0), 0U);
}

}  // namespace
}  // namespace parley::client
