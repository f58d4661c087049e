// Tests when HeartbeatSchedule makes heartbeats due, in virtual time.
#include "node/watch/heartbeat_schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <vector>

namespace parley::node {
namespace {

class HeartbeatScheduleTest : public ::testing::Test {
 protected:
  using Schedule = HeartbeatSchedule<int>;

  static Schedule::Time at(int time_ms) { return Schedule::Time(std::chrono::milliseconds(time_ms)); }

  // Returns the watches that get a heartbeat at this time. If the watch `ended` is among them, it is reported
  // as ended, so that the schedule removes it.
  std::vector<int> due_at(int time_ms, int ended = 0) {
    std::vector<int> due;
    schedule_.send_due(at(time_ms), [&](int watch) {
      due.push_back(watch);
      return watch != ended;
    });
    return due;
  }

  Schedule schedule_{std::chrono::seconds(2)};
};

TEST_F(HeartbeatScheduleTest, GroupsTheWatchesOfAConnectionAndSpreadsTheConnections) {
  schedule_.add(7, 1, at(5));
  schedule_.add(8, 2, at(500));
  schedule_.add(7, 3, at(900));
  EXPECT_EQ(schedule_.next_due_at(), at(2'000)) << "a heartbeat is never due later than one interval";
  EXPECT_THAT(due_at(1'999), ::testing::IsEmpty());
  EXPECT_THAT(due_at(2'010), ::testing::ElementsAre(1, 3));
  EXPECT_THAT(due_at(2'500), ::testing::ElementsAre(2));
  EXPECT_EQ(schedule_.next_due_at(), at(4'000)) << "a late heartbeat does not delay the next one";
}

TEST_F(HeartbeatScheduleTest, SendsOneHeartbeatAfterAStallAndStaysSpread) {
  schedule_.add(7, 1, at(0));
  schedule_.add(8, 2, at(500));
  EXPECT_THAT(due_at(9'000), ::testing::ElementsAre(1, 2));
  EXPECT_THAT(due_at(10'000), ::testing::ElementsAre(1));
  EXPECT_THAT(due_at(10'500), ::testing::ElementsAre(2));
}

TEST_F(HeartbeatScheduleTest, ForgetsEndedWatches) {
  schedule_.add(7, 1, at(0));
  schedule_.add(7, 2, at(0));
  EXPECT_THAT(due_at(2'000, 1), ::testing::ElementsAre(1, 2));
  EXPECT_THAT(due_at(4'000, 2), ::testing::ElementsAre(2));
  EXPECT_EQ(schedule_.next_due_at(), Schedule::Time::max());
  schedule_.add(7, 3, at(5'000));
  EXPECT_THAT(due_at(7'000), ::testing::ElementsAre(3));
}

}  // namespace
}  // namespace parley::node
