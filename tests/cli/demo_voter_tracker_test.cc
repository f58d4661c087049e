// Tests VoterTracker, with which the demo reports which nodes vote as they join, fail and lose their disks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "cli/demo/voter_tracker.h"

namespace parley::demo {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class WhoVotes : public ::testing::Test {
 protected:
  WhoVotes() { EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, true}}}), IsEmpty()); }

  [[nodiscard]] std::vector<std::string> told(const Members& members) {
    std::vector<std::string> texts;
    for (const Votes::Change& change : votes_.look(members)) {
      texts.push_back(change.text);
    }
    return texts;
  }
  Votes votes_;
};

TEST_F(WhoVotes, WipedNodeIsJoiningThenLearnerThenVoter) {
  votes_.came_empty(3);
  EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, true}}}), IsEmpty())
      << "that is what it was before";
  EXPECT_EQ(votes_.standing(3), Standing::joining);
  EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, false}}}), IsEmpty());
  EXPECT_EQ(votes_.standing(3), Standing::learner);
  EXPECT_EQ(votes_.newcomer(), 3);
  EXPECT_THAT(votes_.voters(), ElementsAre(1, 2));
  EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, true}}}),
              ElementsAre("node 3 has caught up: it votes"));
  EXPECT_EQ(votes_.standing(3), Standing::voter);
  EXPECT_FALSE(votes_.newcomer());
}

TEST_F(WhoVotes, NewNodeIsJoiningUntilLeaderListsIt) {
  votes_.came_empty(4);
  EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, true}}}), IsEmpty());
  EXPECT_EQ(votes_.standing(4), Standing::joining);
  EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, true}, {4, true}}}),
              ElementsAre("node 4 has caught up: it votes"))
      << "nobody was asked while it learned";
}

TEST_F(WhoVotes, ReportsDemotionAndPromotionOfAbsentNodes) {
  EXPECT_THAT(told({.term = 3, .votes = {{1, true}, {2, false}, {3, false}}}),
              ElementsAre("nodes 2 and 3 stayed away: the majority is counted without them"));
  EXPECT_FALSE(votes_.newcomer()) << "it has its data";
  EXPECT_THAT(told({.term = 2, .votes = {{1, true}, {2, true}, {3, true}}}), IsEmpty())
      << "an old leader's view";
  EXPECT_THAT(told({}), IsEmpty()) << "nobody leads";
  EXPECT_EQ(votes_.standing(2), Standing::learner);
  EXPECT_THAT(told({.term = 3, .votes = {{1, true}, {2, true}, {3, false}}}),
              ElementsAre("node 2 has caught up: it votes"));
}

}  // namespace
}  // namespace parley::demo
