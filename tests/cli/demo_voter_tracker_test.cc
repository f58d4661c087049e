// Tests VoterTracker, with which the demo reports which nodes are voters while nodes join, fail and lose
// their disks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "cli/demo/voter_tracker.h"

namespace parley::demo {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class VoterTrackerTest : public ::testing::Test {
 protected:
  VoterTrackerTest() {
    EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, true}}}), IsEmpty());
  }

  [[nodiscard]] std::vector<std::string> changes_after(const Members& members) {
    std::vector<std::string> texts;
    for (const VoterTracker::Change& change : tracker_.update(members)) {
      texts.push_back(change.text);
    }
    return texts;
  }
  VoterTracker tracker_;
};

TEST_F(VoterTrackerTest, WipedNodeIsJoiningThenLearnerThenVoter) {
  tracker_.on_started_empty(3);
  EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, true}}}), IsEmpty())
      << "the voters have not changed";
  EXPECT_EQ(tracker_.membership(3), Membership::joining);
  EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, false}}}), IsEmpty());
  EXPECT_EQ(tracker_.membership(3), Membership::learner);
  EXPECT_EQ(tracker_.joining_node(), 3);
  EXPECT_THAT(tracker_.voters(), ElementsAre(1, 2));
  EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, true}}}),
              ElementsAre("node 3 is now a voter"));
  EXPECT_EQ(tracker_.membership(3), Membership::voter);
  EXPECT_FALSE(tracker_.joining_node());
}

TEST_F(VoterTrackerTest, NewNodeIsJoiningUntilLeaderListsIt) {
  tracker_.on_started_empty(4);
  EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, true}}}), IsEmpty());
  EXPECT_EQ(tracker_.membership(4), Membership::joining);
  EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, true}, {4, true}}}),
              ElementsAre("node 4 is now a voter"))
      << "no status was polled while the node was a learner";
}

TEST_F(VoterTrackerTest, ReportsDemotionAndPromotionOfAbsentNodes) {
  EXPECT_THAT(changes_after({.term = 3, .is_voter = {{1, true}, {2, false}, {3, false}}}),
              ElementsAre("nodes 2 and 3 stayed down: the majority is counted without them"));
  EXPECT_FALSE(tracker_.joining_node()) << "the node already has its data";
  EXPECT_THAT(changes_after({.term = 2, .is_voter = {{1, true}, {2, true}, {3, true}}}), IsEmpty())
      << "an old leader's view";
  EXPECT_THAT(changes_after({}), IsEmpty()) << "there is no leader";
  EXPECT_EQ(tracker_.membership(2), Membership::learner);
  EXPECT_THAT(changes_after({.term = 3, .is_voter = {{1, true}, {2, true}, {3, false}}}),
              ElementsAre("node 2 is now a voter"));
}

}  // namespace
}  // namespace parley::demo
