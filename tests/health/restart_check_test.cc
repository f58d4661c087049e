// Tests the decision whether a node may restart now.
#include "health/restart_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::health {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::uint64_t kCommitted = 50'000;

// Returns the view of node 1, a follower, in a cluster whose nodes are all well.
RestartSituation healthy_cluster(std::uint32_t voters, std::uint32_t learners = 0) {
  RestartSituation situation{.self = 1, .commit_index = kCommitted};
  for (std::uint32_t id = 1; id <= voters + learners; ++id) {
    situation.nodes.push_back(
        {.id = id, .is_voter = id <= voters, .report = NodeReport{.applied_index = kCommitted}});
  }
  return situation;
}

NodeReport& report_of(RestartSituation& situation, std::uint32_t id) {
  return situation.nodes.at(id - 1).report.value();
}

std::vector<std::string> obstacles_in(const RestartSituation& situation) {
  return check_restart(situation).obstacles;
}

TEST(RestartCheck, NeedsAMajorityWithoutThisNode) {
  for (const auto& [voters, may_be_down] : {std::pair(3U, 0U), {4U, 0U}, {5U, 1U}, {7U, 2U}}) {
    RestartSituation situation = healthy_cluster(voters);
    for (std::uint32_t down = 0; down < may_be_down; ++down) {
      situation.nodes.at(2 + down).report.reset();
    }
    EXPECT_THAT(obstacles_in(situation), IsEmpty()) << voters;
    EXPECT_FALSE(check_restart(situation).interrupts_chat);
    situation.nodes.at(1).report.reset();
    EXPECT_THAT(obstacles_in(situation), testing::Contains(HasSubstr("node 2 does not respond"))) << voters;
  }
}

TEST(RestartCheck, DoesNotRelyOnAWeakPeer) {
  const std::vector<std::pair<NodeReport, std::string>> cases = {
      {{.problems = {"no leader"}, .is_ready = false}, "is not ready (no leader)"},
      {{.is_writable = false}, "does not accept writes"},
      {{.is_disk_full = true}, "does not accept writes"},
      {{.is_in_other_cluster = true}, "belongs to another cluster"},
      {{.applied_index = kCommitted - 5'000}, "is 5000 log entries behind"},
      {{.applied_index = kCommitted, .uptime_s = 1}, "has only just started"}};
  for (const auto& [report, expected] : cases) {
    RestartSituation situation = healthy_cluster(3);
    report_of(situation, 3) = report;
    EXPECT_THAT(obstacles_in(situation), ElementsAre(HasSubstr("node 3 " + expected)));
  }
}

TEST(RestartCheck, ListsSeveralWeakPeersSeparately) {
  RestartSituation situation = healthy_cluster(3);
  situation.nodes.at(1).report.reset();
  report_of(situation, 3).is_writable = false;
  EXPECT_THAT(obstacles_in(situation), ElementsAre("node 2 does not respond", "node 3 does not accept writes",
                                                   HasSubstr("would have no majority")));
}

TEST(RestartCheck, IgnoresASmallLagAndTheNodesOwnTrouble) {
  RestartSituation situation = healthy_cluster(3);
  report_of(situation, 1) = {.is_ready = false, .is_writable = false};
  report_of(situation, 2).applied_index -= 500;
  EXPECT_THAT(obstacles_in(situation), IsEmpty());
}

TEST(RestartCheck, OneOrTwoVotersMayRestartWithAPause) {
  for (const RestartSituation& situation : {healthy_cluster(1), healthy_cluster(1, 1), healthy_cluster(2)}) {
    EXPECT_THAT(obstacles_in(situation), IsEmpty());
    EXPECT_TRUE(check_restart(situation).interrupts_chat);
  }
  RestartSituation learner = healthy_cluster(1, 1);
  learner.self = 2;
  EXPECT_THAT(obstacles_in(learner), IsEmpty());
  EXPECT_FALSE(check_restart(learner).interrupts_chat);
}

TEST(RestartCheck, OneOfTwoVotersWaitsForTheOtherSoThatTheChatResumes) {
  RestartSituation situation = healthy_cluster(2);
  situation.nodes.back().report.reset();
  EXPECT_THAT(obstacles_in(situation),
              ElementsAre("node 2 does not respond, so the chat might not resume when this node is back"));
}

TEST(RestartCheck, WaitsForAJoiningNodeUnlessItIsDown) {
  RestartSituation situation = healthy_cluster(3, 1);
  EXPECT_THAT(obstacles_in(situation), ElementsAre(HasSubstr("node 4 is joining")));
  situation.nodes.back().report.reset();
  EXPECT_THAT(obstacles_in(situation), IsEmpty());
}

TEST(RestartCheck, OnlyTheLeaderWaitsForALaggingPeerThatTheMajorityCanSpare) {
  RestartSituation situation = healthy_cluster(5);
  report_of(situation, 5).applied_index = 0;
  EXPECT_THAT(obstacles_in(situation), IsEmpty());
  situation.is_leader = true;
  EXPECT_THAT(obstacles_in(situation), ElementsAre(HasSubstr("node 5 is catching up")));
}

TEST(RestartCheck, WaitsForFilesThatExistOnlyHereButNotForLostOnes) {
  RestartSituation situation = healthy_cluster(3);
  report_of(situation, 2).missing_chunks = 4;
  EXPECT_THAT(obstacles_in(situation), IsEmpty());
  report_of(situation, 3).missing_chunks = 4;
  EXPECT_THAT(obstacles_in(situation), ElementsAre(HasSubstr("only on this node")));
  report_of(situation, 1).missing_chunks = 4;
  EXPECT_THAT(obstacles_in(situation), IsEmpty());
}

TEST(RestartCheck, WaitsForWorkInProgress) {
  for (const auto& [flag, expected] : {std::pair(&RestartSituation::is_changing_membership, "membership"),
                                       {&RestartSituation::is_sending_snapshot, "snapshot"},
                                       {&RestartSituation::is_making_backup, "backup"},
                                       {&RestartSituation::is_ca_rotating, "rotation"}}) {
    RestartSituation situation = healthy_cluster(3);
    situation.*flag = true;
    EXPECT_THAT(obstacles_in(situation), ElementsAre(HasSubstr(expected)));
  }
}

}  // namespace
}  // namespace parley::health
