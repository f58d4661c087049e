// Tests when GroupCommit releases the waiting writes as a batch.
#include "node/requests/group_commit.h"

#include <gtest/gtest.h>

namespace parley::node {
namespace {

class BatchPaceTest : public ::testing::Test {
 protected:
  [[nodiscard]] bool lets_go(std::size_t writes, bool is_batch_under_way = false) {
    return pace_.lets_go({.writes = writes, .is_batch_under_way = is_batch_under_way, .is_leader = true},
                         now_);
  }
  // Lets a batch wait for the longest possible delay. It starts with `first` writes and is released with
  // `all`.
  void wait_in_vain(std::size_t first, std::size_t all) {
    ASSERT_FALSE(lets_go(first));
    now_ += kLongestGathering;
    ASSERT_EQ(pace_.latest(), now_);
    ASSERT_TRUE(lets_go(all));
  }

  BatchPace pace_;
  SteadyTime now_{std::chrono::hours(1)};
};

TEST_F(BatchPaceTest, FewWritersWaitOnlyForPreviousBatchUpToMaxDelay) {
  EXPECT_FALSE(lets_go(0));
  EXPECT_TRUE(lets_go(1));
  EXPECT_FALSE(lets_go(3, true));
  now_ += kLongestGathering;
  EXPECT_TRUE(lets_go(7, true));
  EXPECT_EQ(pace_.latest(), std::nullopt);
  EXPECT_TRUE(lets_go(1));
}

// The first batch shows that there are 60 writers. The leader then waits for two fifths of them, which is 24.
TEST_F(BatchPaceTest, LeaderWaitsForShareOfEstimatedWriters) {
  wait_in_vain(10, 60);
  EXPECT_FALSE(lets_go(22));
  EXPECT_TRUE(lets_go(24));
  EXPECT_TRUE(pace_.lets_go({.writes = 10, .is_leader = false}, now_));
}

TEST_F(BatchPaceTest, LastRemainingWriterIsDelayedAtMostOnce) {
  wait_in_vain(10, 60);
  wait_in_vain(1, 1);
  EXPECT_TRUE(lets_go(1));
  now_ += std::chrono::seconds(1);
  wait_in_vain(10, 60);
  now_ += std::chrono::seconds(1);
  EXPECT_TRUE(lets_go(1)) << "an old count says nothing";
}

}  // namespace
}  // namespace parley::node
