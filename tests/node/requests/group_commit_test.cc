// Tests when GroupCommit releases the waiting writes as a batch.
#include "node/requests/group_commit.h"

#include <gtest/gtest.h>

namespace parley::node {
namespace {

class GroupCommitTest : public ::testing::Test {
 protected:
  [[nodiscard]] bool try_release(std::size_t writes, bool is_batch_in_flight = false) {
    return group_commit_.try_release_batch(
        {.writes = writes, .is_batch_in_flight = is_batch_in_flight, .is_leader = true}, now_);
  }
  // Lets a batch wait for the longest possible delay. The batch holds `first` writes when the wait begins,
  // and `all` writes when the batch is released.
  void wait_for_max_delay(std::size_t first, std::size_t all) {
    ASSERT_FALSE(try_release(first));
    now_ += kMaxBatchDelay;
    ASSERT_EQ(group_commit_.deadline(), now_);
    ASSERT_TRUE(try_release(all));
  }

  GroupCommit group_commit_;
  SteadyTime now_{std::chrono::hours(1)};
};

TEST_F(GroupCommitTest, FewWritersWaitOnlyForPreviousBatchUpToMaxDelay) {
  EXPECT_FALSE(try_release(0));
  EXPECT_TRUE(try_release(1));
  EXPECT_FALSE(try_release(3, true));
  now_ += kMaxBatchDelay;
  EXPECT_TRUE(try_release(7, true));
  EXPECT_EQ(group_commit_.deadline(), std::nullopt);
  EXPECT_TRUE(try_release(1));
}

// The first batch shows that there are 60 writers. The leader then waits for two fifths of them, which is 24.
TEST_F(GroupCommitTest, LeaderWaitsForShareOfEstimatedWriters) {
  wait_for_max_delay(10, 60);
  EXPECT_FALSE(try_release(22));
  EXPECT_TRUE(try_release(24));
  EXPECT_TRUE(group_commit_.try_release_batch({.writes = 10, .is_leader = false}, now_));
}

TEST_F(GroupCommitTest, LastRemainingWriterIsDelayedAtMostOnce) {
  wait_for_max_delay(10, 60);
  wait_for_max_delay(1, 1);
  EXPECT_TRUE(try_release(1));
  now_ += std::chrono::seconds(1);
  wait_for_max_delay(10, 60);
  now_ += std::chrono::seconds(1);
  EXPECT_TRUE(try_release(1)) << "an outdated count is ignored";
}

}  // namespace
}  // namespace parley::node
