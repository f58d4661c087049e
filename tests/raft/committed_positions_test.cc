// Tests CommittedPositions, which records the newest committed entry that each member has stored.
#include "raft/policy/committed_positions.h"

#include <gtest/gtest.h>

#include "policy_cluster.h"
#include "testing.h"

namespace parley::raft {
namespace {

using testing::member;

TEST(CommittedPositions, DetectsLogThatEndsBeforeTheRecordedEntry) {
  CommittedPositions positions;
  positions.merge({member(1), Term(2), Index(7)});
  positions.merge({member(1), Term(2), Index(3)});
  EXPECT_FALSE(positions.has_lost(member(1), Term(2), Index(7)));
  EXPECT_FALSE(positions.has_lost(member(1), Term(3), Index(8)));
  EXPECT_TRUE(positions.has_lost(member(1), Term(2), Index(6)));
  EXPECT_TRUE(positions.has_lost(member(1), Term(1), Index(90))) << "a longer log from an earlier term";
  EXPECT_FALSE(positions.has_lost(member(1, 77), Term(1), Index(1))) << "a different incarnation";
}

TEST(CommittedPositions, LeaderDoesNotRecordUncommittedEntries) {
  testing::PolicyCluster cluster(3);
  const std::string leader = cluster.leader();
  for (const std::string name : {"1", "2", "3"}) {
    if (name != leader) {
      cluster.crash(name);
    }
  }
  cluster.tick(2);
  const Core& core = cluster.core(leader);
  ASSERT_GT(core.stored_index(), core.commit_index());

  CommittedPositions positions;
  positions.update(core);
  EXPECT_EQ(positions.all(), (std::vector<CommittedPosition>{{member(1), core.term(), core.commit_index()},
                                                             {member(2), core.term(), core.commit_index()},
                                                             {member(3), core.term(), core.commit_index()}}));
}

TEST(CommittedPositions, ForgetsNonMembers) {
  testing::PolicyCluster cluster(3);
  CommittedPositions positions;
  positions.merge({member(4), Term(2), Index(7)});
  positions.update(cluster.core("1"));
  EXPECT_FALSE(positions.has_lost(member(4), Term(1), Index(1)));
}

}  // namespace
}  // namespace parley::raft
