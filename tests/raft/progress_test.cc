// Tests Progress, the leader's replication state for one peer: probing, pipelining and snapshots.
#include "raft/progress.h"

#include <gtest/gtest.h>

#include "testing.h"

namespace parley::raft {
namespace {

const FlowConfig kFlow{.max_inflight_appends = 3, .max_inflight_bytes = 1000};

Progress replicating(std::uint64_t match) {
  Progress progress{.member = testing::member(2), .match = Index(match), .next = Index(match + 1)};
  progress.become_replicate();
  return progress;
}

TEST(Progress, ProbeWaitsForResponse) {
  Progress progress{.member = testing::member(2), .next = Index(5)};
  EXPECT_TRUE(progress.may_send(kFlow));
  progress.sent(Index(6), 10);
  EXPECT_FALSE(progress.may_send(kFlow));
  EXPECT_EQ(progress.next, Index(5)) << "delivery is not assumed";
  EXPECT_TRUE(progress.reject(Index(4), Index(2)));
  EXPECT_EQ(progress.next, Index(2));
  EXPECT_TRUE(progress.may_send(kFlow));
}

TEST(Progress, PipelinesAppendsUntilWindowIsFull) {
  Progress progress = replicating(4);
  progress.sent(Index(5), 10);
  progress.sent(Index(7), 10);
  EXPECT_EQ(progress.next, Index(8));
  EXPECT_TRUE(progress.may_send(kFlow));
  progress.sent(Index(8), 10);
  EXPECT_FALSE(progress.may_send(kFlow)) << "three requests are in flight";
  EXPECT_TRUE(progress.acknowledge(Index(6)));
  EXPECT_TRUE(progress.may_send(kFlow)) << "the first has arrived, the second only in part";
  EXPECT_EQ(progress.window.count(), 2U);
}

TEST(Progress, WindowLimitsBytes) {
  Progress progress = replicating(4);
  progress.sent(Index(5), 1000);
  EXPECT_FALSE(progress.may_send(kFlow));
  EXPECT_TRUE(progress.acknowledge(Index(5)));
  EXPECT_TRUE(progress.may_send(kFlow));
  EXPECT_EQ(progress.window.size_bytes(), 0U);
}

TEST(Progress, MatchIndexNeverDecreases) {
  Progress progress = replicating(4);
  progress.sent(Index(9), 10);
  EXPECT_TRUE(progress.acknowledge(Index(9)));
  EXPECT_FALSE(progress.acknowledge(Index(6)));
  EXPECT_EQ(progress.match, Index(9));
  EXPECT_EQ(progress.next, Index(10));
}

TEST(Progress, IgnoresStaleRejections) {
  Progress progress = replicating(4);
  progress.sent(Index(9), 10);
  EXPECT_FALSE(progress.reject(Index(4), Index(1)));
  EXPECT_TRUE(progress.reject(Index(7), Index(1)));
  EXPECT_EQ(progress.state, ProgressState::probe);
  EXPECT_EQ(progress.next, Index(5)) << "next never drops below the acknowledged index";
  EXPECT_FALSE(progress.reject(Index(7), Index(1))) << "the rejection is not for the probe in flight";
}

TEST(Progress, HeartbeatResponseTriggersEmptyAppendIfOlderAppendIsUnacknowledged) {
  Progress progress = replicating(4);
  progress.heartbeat_leaves(1);
  progress.heartbeat_answered(1);
  EXPECT_FALSE(progress.wants_empty_append) << "nothing was in flight";
  progress.sent(Index(5), 10);
  progress.heartbeat_answered(1);
  EXPECT_FALSE(progress.wants_empty_append) << "sent after the heartbeat";
  progress.heartbeat_leaves(2);
  EXPECT_TRUE(progress.acknowledge(Index(5)));
  progress.heartbeat_answered(2);
  EXPECT_FALSE(progress.wants_empty_append) << "answered";
  progress.sent(Index(6), 10);
  progress.heartbeat_leaves(3);
  progress.heartbeat_leaves(4);
  progress.heartbeat_answered(2);
  EXPECT_FALSE(progress.wants_empty_append) << "the response is to an earlier heartbeat";
  progress.heartbeat_answered(3);
  EXPECT_TRUE(progress.wants_empty_append) << "another request has been sent since, which does not matter";
}

TEST(Progress, SnapshotStateSendsOnlyOffers) {
  Progress progress = replicating(4);
  progress.sent(Index(5), 10);
  progress.become_snapshot(Index(1));
  EXPECT_FALSE(progress.may_send(kFlow));
  EXPECT_EQ(progress.window.count(), 0U);
  progress.offered = true;
  progress.heartbeat_leaves(1);
  progress.heartbeat_answered(1);
  EXPECT_FALSE(progress.offered) << "the next output offers again";
}

}  // namespace
}  // namespace parley::raft
