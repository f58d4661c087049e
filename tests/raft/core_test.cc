// Tests of a single Core, for the calls that a golden script cannot express.
#include "raft/core.h"

#include <gtest/gtest.h>

#include <utility>

#include "testing.h"

namespace parley::raft::testing {
namespace {

TEST(CoreValue, CopyCanBeAssignedToMovedFromCore) {
  Core core(Config{.self = {NodeId(1), Incarnation(1)}}, RecoveredLog{}, Index());
  const Core moved = std::move(core);
  core = moved;
  EXPECT_TRUE(core == moved);
}

TEST(CoreCompaction, PointFromBeforeAnInstalledSnapshotIsIgnored) {
  Core core(Config{.self = member(1)}, RecoveredLog{}, Index());
  const Configuration newer{.voters = members({1, 4, 5})};
  ASSERT_TRUE(core.install({.index = Index(200), .term = Term(2), .configuration = newer}));
  core.compacted({.index = Index(100), .term = Term(2), .configuration = {.voters = members({1, 2, 3})}});
  EXPECT_EQ(core.configuration().voters, newer.voters);
}

}  // namespace
}  // namespace parley::raft::testing
