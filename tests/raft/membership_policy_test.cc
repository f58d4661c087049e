// Tests MembershipPolicy with real cores: growing and shrinking a cluster, demoting and promoting failed
// nodes, admin operations, and the choice of leader.
#include "raft/policy/membership_policy.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "policy_cluster.h"
#include "raft/random.h"
#include "testing.h"

namespace parley::raft::testing {
namespace {

// The number of ticks within which a restarted node must become a voter again. This is long enough to catch
// up and commit a membership change. It is too short to also keep up for `settled_ticks`, so the tests fail
// if the policy makes a returning voter wait like a new member.
constexpr int kTicksToReturn = 5;

PolicyResult refused(PolicyError error, std::vector<NodeId> nodes = {}) {
  return std::unexpected(PolicyRefusal{.why = error, .nodes = std::move(nodes)});
}

class MembershipPolicyTest : public ::testing::Test {
 protected:
  static auto remove(std::uint32_t id, bool force = false) {
    return [=](const MembershipPolicy& policy, const Core& core) {
      return policy.remove(core, NodeId(id), force);
    };
  }
  static auto replace(std::uint32_t id) {
    return [=](const MembershipPolicy& policy, const Core& core) { return policy.replace(core, NodeId(id)); };
  }
  static auto add(std::uint32_t id, std::uint64_t incarnation = 1) {
    return [=](const MembershipPolicy& policy, const Core& core) {
      return policy.add(core, member(id, incarnation));
    };
  }
  static auto transfer(const PolicyCluster& cluster, std::uint32_t id) {
    return [&cluster, id](const MembershipPolicy& policy, const Core& core) {
      return policy.transfer(core, cluster.candidacies, NodeId(id));
    };
  }
  static void hand_over(PolicyCluster& cluster, std::uint32_t id) {
    ASSERT_TRUE(cluster.run_operation(transfer(cluster, id)).has_value());
    ASSERT_TRUE(cluster.tick_until([&] { return cluster.leader() == std::to_string(id); }));
  }
  static bool wait_for_members(PolicyCluster& cluster, const std::string& members) {
    const bool done = cluster.tick_until([&] { return cluster.members() == members; });
    EXPECT_EQ(cluster.members(), members);
    return done;
  }
};

TEST_F(MembershipPolicyTest, GrowsFromThreeToFiveAndShrinksBack) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  cluster.start_empty("4");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 4"));
  cluster.start_empty("5");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 4 5"));
  for (const std::uint32_t id : {1U, 2U}) {
    ASSERT_TRUE(cluster.tick_until([&] { return cluster.run_operation(remove(id)).has_value(); }));
    ASSERT_TRUE(cluster.can_commit());
  }
  ASSERT_TRUE(wait_for_members(cluster, "3 4 5"));
  cluster.tick(100);
  EXPECT_EQ(cluster.members(), "3 4 5");
}

TEST_F(MembershipPolicyTest, SecondNodeStaysLearnerUntilThirdJoins) {
  PolicyCluster cluster(1);
  cluster.tick(20);
  cluster.start_empty("2");
  ASSERT_TRUE(wait_for_members(cluster, "1 + 2"));
  cluster.tick(100);
  EXPECT_EQ(cluster.members(), "1 + 2");
  cluster.crash("2");
  EXPECT_TRUE(cluster.can_commit()) << "the new node is not needed for a majority yet";
  cluster.restart("2");
  cluster.start_empty("3");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3"));
}

TEST_F(MembershipPolicyTest, EachNodeCanBeWipedAndRejoin) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  const std::vector<std::string> after = {"1@2 2 3", "1@2 2@2 3", "1@2 2@2 3@2"};
  for (std::size_t i = 0; i < after.size(); ++i) {
    const std::string name = std::to_string(i + 1);
    cluster.crash(name);
    cluster.start_empty(name + "@2");
    ASSERT_TRUE(cluster.can_commit());
    ASSERT_TRUE(wait_for_members(cluster, after[i]));
  }
}

TEST_F(MembershipPolicyTest, RejectsNewIncarnationWhileOldIsAlive) {
  PolicyCluster cluster(3);
  cluster.tick(30);
  cluster.start_empty("2@9");
  cluster.tick(100);
  EXPECT_EQ(cluster.members(), "1 2 3");
  EXPECT_EQ(cluster.join_results.at("2@9"), refused(PolicyError::id_in_use));
  EXPECT_EQ(cluster.changes, 0);
}

TEST_F(MembershipPolicyTest, FiveNodesSurviveThreeSuccessiveFailuresAndRecover) {
  PolicyCluster cluster(5);
  cluster.tick(20);
  for (int alive = 5; alive > 2; --alive) {
    cluster.crash(cluster.leader());
    ASSERT_TRUE(cluster.can_commit()) << alive - 1 << " alive";
    cluster.tick(2 * static_cast<int>(PolicyCluster::kLimits.gone_ticks));
  }
  // Only two nodes are still running, but the policy never goes below three voters. So one of the three
  // crashed nodes stays a voter, and the other two are learners.
  EXPECT_EQ(cluster.core(cluster.leader()).configuration().voters.size(), 3U);
  EXPECT_EQ(cluster.core(cluster.leader()).configuration().learners.size(), 2U);
  for (const std::string name : {"1", "2", "3", "4", "5"}) {
    if (cluster.is_down(name)) {
      cluster.restart(name);
    }
  }
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 4 5"));
}

TEST_F(MembershipPolicyTest, SingleFailedNodeOfFiveStaysVoter) {
  PolicyCluster cluster(5);
  cluster.tick(20);
  cluster.crash(cluster.leader() == "5" ? "4" : "5");
  cluster.tick(200);
  EXPECT_EQ(cluster.members(), "1 2 3 4 5");
  EXPECT_EQ(cluster.changes, 0);
}

TEST_F(MembershipPolicyTest, LeaderCountsInactivityFromItsEarlierTermOnlyIfThatTermWasRecent) {
  constexpr int kMostOfTheWait = 3 * static_cast<int>(PolicyCluster::kLimits.gone_ticks) / 4;
  for (const bool is_recent : {true, false}) {
    PolicyCluster cluster(4);
    cluster.tick(20);
    hand_over(cluster, 1);
    cluster.tick(20);
    cluster.crash("4");
    cluster.tick(kMostOfTheWait + 5);
    hand_over(cluster, 2);
    if (!is_recent) {
      cluster.restart("4");
      cluster.tick(200);
      cluster.crash("4");
    }
    cluster.tick(2);
    hand_over(cluster, 1);
    cluster.tick(kMostOfTheWait);
    EXPECT_EQ(cluster.members(), is_recent ? "1 2 3 + 4" : "1 2 3 4");
  }
}

TEST_F(MembershipPolicyTest, VoterThatReturnedUnderAnotherLeaderGetsTheFullWaitAgain) {
  PolicyCluster cluster(4);
  cluster.tick(20);
  hand_over(cluster, 1);
  cluster.crash("4");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 + 4"));
  cluster.tick(5);
  hand_over(cluster, 2);
  cluster.restart("4");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 4"));
  cluster.tick(2);
  cluster.crash("4");
  hand_over(cluster, 1);
  cluster.tick(static_cast<int>(PolicyCluster::kLimits.gone_ticks) / 2);
  EXPECT_EQ(cluster.members(), "1 2 3 4");
}

TEST_F(MembershipPolicyTest, ReturningVoterIsPromotedImmediatelyEveryTime) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  cluster.start_empty("4");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 4"));
  ASSERT_TRUE(cluster.run_operation(transfer(cluster, 1)).has_value());
  cluster.changes = 0;
  for (int i = 0; i < 40; ++i) {
    cluster.crash("4");
    cluster.tick(30);
    ASSERT_EQ(cluster.members(), "1 2 3 + 4") << "absence " << i;
    cluster.restart("4");
    cluster.tick(kTicksToReturn);
    ASSERT_EQ(cluster.members(), "1 2 3 4") << "absence " << i;
  }
  EXPECT_EQ(cluster.changes, 2 * 40) << "one demotion and one promotion per absence";
}

TEST_F(MembershipPolicyTest, FiveNodesSurviveTwoFailuresRightAfterDemotedVotersReturn) {
  for (const bool changes_leader : {false, true}) {
    SCOPED_TRACE(changes_leader ? "another leader promotes them" : "the same leader promotes them");
    PolicyCluster cluster(5);
    cluster.tick(20);
    ASSERT_TRUE(cluster.run_operation(transfer(cluster, 1)).has_value());
    cluster.tick(5);
    cluster.crash("4");
    cluster.crash("5");
    ASSERT_TRUE(wait_for_members(cluster, "1 2 3 + 4 5"));
    if (changes_leader) {
      ASSERT_TRUE(cluster.run_operation(transfer(cluster, 2)).has_value());
      ASSERT_TRUE(cluster.tick_until([&] { return cluster.leader() == "2"; }));
    }
    cluster.restart("4");
    cluster.restart("5");
    cluster.tick(kTicksToReturn);
    ASSERT_EQ(cluster.members(), "1 2 3 4 5");
    cluster.crash("1");
    cluster.crash("2");
    EXPECT_TRUE(cluster.can_commit());
  }
}

TEST_F(MembershipPolicyTest, NewMemberMustKeepUpBeforePromotion) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  cluster.start_empty("4");
  ASSERT_TRUE(wait_for_members(cluster, "1 2 3 + 4"));
  cluster.tick(static_cast<int>(PolicyCluster::kLimits.settled_ticks) - 2);
  EXPECT_EQ(cluster.members(), "1 2 3 + 4");
  EXPECT_TRUE(wait_for_members(cluster, "1 2 3 4"));
}

// Nodes crash, restart, or come back with empty logs, one at a time and only while a majority of the voters
// keeps running. Only the policy changes the membership, and in the end all five nodes must be voters.
TEST_F(MembershipPolicyTest, RecoversFromRandomCrashesAndWipesThatKeepMajority) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    PolicyCluster cluster(5);
    cluster.lose_messages(seed);
    std::vector<std::uint64_t> incarnations(5, 1);
    const auto name = [&](std::size_t i) {
      return std::to_string(i + 1) + (incarnations[i] > 1 ? "@" + std::to_string(incarnations[i]) : "");
    };
    for (int event = 0; event < 40; ++event) {
      cluster.tick(static_cast<int>(random.below(60)));
      const std::size_t i = random.below(5);
      if (cluster.is_down(name(i))) {
        cluster.restart(name(i));
      } else if (cluster.has_majority_without(name(i))) {
        cluster.crash(name(i));
        if (random.below(3) == 0 && incarnations[i] < 9) {
          ++incarnations[i];
          cluster.start_empty(name(i));
        }
      }
      ASSERT_TRUE(cluster.can_commit());
    }
    cluster.stop_losing_messages();
    for (std::size_t i = 0; i < 5; ++i) {
      if (cluster.is_down(name(i))) {
        cluster.restart(name(i));
      }
    }
    ASSERT_TRUE(
        wait_for_members(cluster, name(0) + " " + name(1) + " " + name(2) + " " + name(3) + " " + name(4)));
  }
}

TEST_F(MembershipPolicyTest, RejectsInvalidAdminOperationsWithReason) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  ASSERT_TRUE(cluster.run_operation(transfer(cluster, 1)).has_value());
  ASSERT_TRUE(cluster.tick_until([&] { return cluster.leader() == "1"; }));
  cluster.tick(5);
  EXPECT_EQ(cluster.run_operation(add(2)), refused(PolicyError::already_member));
  EXPECT_EQ(cluster.run_operation(add(2, 7)), refused(PolicyError::already_member));
  EXPECT_EQ(cluster.run_operation(remove(9)), refused(PolicyError::not_member));
  EXPECT_EQ(cluster.run_operation(replace(9)), refused(PolicyError::not_member));
  EXPECT_EQ(cluster.run_operation(replace(2)), refused(PolicyError::still_alive));
  EXPECT_EQ(cluster.run_operation(transfer(cluster, 9)), refused(PolicyError::not_member));
  EXPECT_EQ(cluster.run_operation(transfer(cluster, 1)), PolicyResult(std::nullopt));
  EXPECT_EQ(cluster.run_operation(remove(3)), refused(PolicyError::loses_spare));
  EXPECT_EQ(cluster.policy_of("2").remove(cluster.core("2"), NodeId(3), false),
            refused(PolicyError::not_leader));

  cluster.crash("3");
  cluster.tick(10);
  EXPECT_EQ(cluster.run_operation(transfer(cluster, 3)), refused(PolicyError::silent));
  EXPECT_EQ(cluster.run_operation(remove(2, true)), refused(PolicyError::loses_majority, {NodeId(3)}));
  EXPECT_EQ(cluster.run_operation(replace(2)), refused(PolicyError::still_alive));
  ASSERT_TRUE(cluster.run_operation(replace(3)).has_value());
  EXPECT_EQ(cluster.run_operation(remove(3)), refused(PolicyError::change_under_way));
  ASSERT_TRUE(wait_for_members(cluster, "1 2 + 3"));
  EXPECT_EQ(cluster.run_operation(transfer(cluster, 3)), refused(PolicyError::not_a_voter));
  ASSERT_TRUE(cluster.run_operation(remove(3)).has_value());
  ASSERT_TRUE(wait_for_members(cluster, "1 2"));
  ASSERT_TRUE(cluster.run_operation(remove(2)).has_value());
  ASSERT_TRUE(wait_for_members(cluster, "1"));
  EXPECT_EQ(cluster.run_operation(remove(1, true)), refused(PolicyError::only_voter));
  EXPECT_EQ(cluster.run_operation(transfer(cluster, 0)), refused(PolicyError::no_eligible_voter));
}

TEST_F(MembershipPolicyTest, NewLeaderDefersOperationsUntilItKnowsWhetherAPeerResponds) {
  for (const bool responds : {true, false}) {
    SCOPED_TRACE(responds ? "node 3 responds late" : "node 3 stays down");
    PolicyCluster cluster(3);
    cluster.tick(20);
    hand_over(cluster, 2);
    cluster.crash("3");
    hand_over(cluster, 1);
    const PolicyResult deferred = refused(PolicyError::cannot_commit);
    EXPECT_EQ(cluster.run_operation(remove(2, true)), deferred);
    EXPECT_EQ(cluster.run_operation(replace(3)), deferred);
    EXPECT_EQ(cluster.run_operation(transfer(cluster, 3)), deferred);
    ASSERT_EQ(cluster.run_operation(remove(3)), deferred);

    if (responds) {
      cluster.restart("3");
    }
    cluster.tick(responds ? 2 : 6);
    EXPECT_EQ(cluster.run_operation(remove(2)), responds ? refused(PolicyError::loses_spare)
                                                         : refused(PolicyError::loses_majority, {NodeId(3)}));
  }
}

TEST_F(MembershipPolicyTest, RejectsTenthMember) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  for (int id = 4; id <= 10; ++id) {
    cluster.start_empty(std::to_string(id));
    cluster.tick(20);
  }
  EXPECT_EQ(cluster.members(), "1 2 3 4 5 6 7 8 9");
  EXPECT_EQ(cluster.join_results.at("10"), refused(PolicyError::too_many_members));
}

TEST_F(MembershipPolicyTest, EqualPrioritiesCauseNoHandover) {
  PolicyCluster cluster(3);
  cluster.candidacies = {
      {NodeId(1), {.priority = 5}}, {NodeId(2), {.priority = 5}}, {NodeId(3), {.priority = 5}}};
  const std::string leader = cluster.leader();
  cluster.tick(300);
  EXPECT_EQ(cluster.leader(), leader);
  EXPECT_EQ(cluster.handovers, 0);
}

TEST_F(MembershipPolicyTest, HighestPriorityRegainsLeadershipWithGrowingDelay) {
  PolicyCluster cluster(3);
  cluster.candidacies = {
      {NodeId(1), {.priority = 1}}, {NodeId(2), {.priority = 2}}, {NodeId(3), {.priority = 3}}};
  ASSERT_TRUE(cluster.tick_until([&] { return cluster.leader() == "3"; }));
  // The delay before node 3 leads again doubles with each crash.
  std::vector<int> waits;
  for (int i = 0; i < 3; ++i) {
    cluster.crash("3");
    ASSERT_NE(cluster.leader(), "3");
    cluster.restart("3");
    int waited = 0;
    while (cluster.leader() != "3" && waited < 1'000) {
      cluster.tick();
      ++waited;
    }
    waits.push_back(waited);
  }
  EXPECT_GE(waits[0], 30);
  EXPECT_GE(waits[1], 2 * 30);
  EXPECT_GE(waits[2], 4 * 30);
  EXPECT_LT(waits[2], 1'000);
}

TEST_F(MembershipPolicyTest, NeverHandsOverToIneligibleNode) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  if (cluster.leader() == "1") {
    cluster.crash("1");
    ASSERT_NE(cluster.leader(), "1");
    cluster.restart("1");
  }
  cluster.candidacies = {{NodeId(1), {.priority = 9, .is_fit = false}}};
  cluster.tick(300);
  EXPECT_NE(cluster.leader(), "1");
  EXPECT_EQ(cluster.run_operation(transfer(cluster, 1)), refused(PolicyError::not_fit));
  EXPECT_EQ(cluster.handovers, 0);
  cluster.candidacies[NodeId(1)].is_fit = true;
  EXPECT_TRUE(cluster.tick_until([&] { return cluster.leader() == "1"; }));
}

TEST_F(MembershipPolicyTest, IneligibleLeaderHandsOverToEligibleNode) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  const std::string ineligible = cluster.leader();
  const std::string also_ineligible = ineligible == "1" ? "2" : "1";
  for (const std::string& name : {ineligible, also_ineligible}) {
    cluster.candidacies[NodeId(static_cast<std::uint32_t>(std::stoul(name)))].is_fit = false;
  }
  cluster.tick(5);
  EXPECT_EQ(cluster.handovers, 1);
  EXPECT_EQ(cluster.leader(), ineligible == "3" ? "2" : "3");
  cluster.tick(100);
  EXPECT_EQ(cluster.handovers, 1);
}

// While no other node has free disk space, the leader keeps leading.
TEST_F(MembershipPolicyTest, LeaderWithFullDiskHandsOverOnceAnotherNodeHasFreeSpace) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  const std::string old = cluster.leader();
  for (std::uint32_t id = 1; id <= 3; ++id) {
    cluster.candidacies[NodeId(id)] = {.priority = id, .is_sound = false};
  }
  cluster.tick(300);
  EXPECT_EQ(cluster.leader(), old);
  EXPECT_EQ(cluster.handovers, 0);
  const std::uint32_t node_with_space = old == "1" ? 2 : 1;
  cluster.candidacies[NodeId(node_with_space)].is_sound.reset();
  cluster.tick(300);
  EXPECT_EQ(cluster.leader(), old) << "a node that has not reported free space may have none";
  cluster.candidacies[NodeId(node_with_space)].is_sound = true;
  cluster.tick(10);
  EXPECT_EQ(cluster.leader(), std::to_string(node_with_space));
  cluster.tick(300);
  EXPECT_EQ(cluster.leader(), std::to_string(node_with_space))
      << "the priority of the other nodes does not matter";
}

TEST_F(MembershipPolicyTest, OperatorsChoiceOfLeaderHoldsUntilThatNodeFails) {
  PolicyCluster cluster(3);
  cluster.candidacies = {{NodeId(3), {.priority = 3}}};
  ASSERT_TRUE(cluster.tick_until([&] { return cluster.leader() == "3"; }));
  ASSERT_TRUE(cluster.run_operation(transfer(cluster, 2)).has_value());
  ASSERT_TRUE(cluster.tick_until([&] { return cluster.leader() == "2"; }));
  cluster.tick(500);
  EXPECT_EQ(cluster.leader(), "2");
  cluster.crash("2");
  EXPECT_TRUE(cluster.tick_until([&] { return cluster.leader() == "3"; }));
}

// The node with the highest priority responds to the leader but never campaigns, so every handover to it
// fails for no reason that the leader can detect.
TEST_F(MembershipPolicyTest, FailedHandoversAreRetriedWithBackoff) {
  PolicyCluster cluster(3);
  cluster.tick(20);
  const std::string leader = cluster.leader();
  const std::string never_campaigns = leader == "3" ? "2" : "3";
  cluster.forbid_campaign(never_campaigns);
  cluster.candidacies = {{NodeId(static_cast<std::uint32_t>(std::stoul(never_campaigns))), {.priority = 3}}};
  cluster.tick(1'000);
  EXPECT_GE(cluster.handovers, 3);
  EXPECT_LE(cluster.handovers, 5);
  EXPECT_EQ(cluster.leader(), leader);
}

}  // namespace
}  // namespace parley::raft::testing
