// Tests what a node's status says while the cluster's membership changes. The layers above the node take the
// members from that status.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "sim/cluster/file_checker.h"
#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kMembershipStepTimeout{30'000'000};

// The ids of the members in a node's status, by role and in the order of the status.
struct ReportedRoles {
  std::vector<std::uint64_t> voters;
  std::vector<std::uint64_t> learners;
};

ReportedRoles reported_roles(const SimulatedNode& node) {
  ReportedRoles roles;
  for (const node::MemberStatus& member : node.status().nodes) {
    (member.is_voter ? roles.voters : roles.learners).push_back(member.id.value());
  }
  return roles;
}

// Demoting two voters at once takes a joint configuration (tests/scenarios.md, J12). If a node were missing
// from the status during that configuration, it would count as removed: calls from its web app would be
// rejected, and a CA rotation would go on without it.
TEST(MembershipStatus, ListsVotersThroughoutTheirDemotion) {
  // With slow disks, the joint configuration lasts long enough for every node to publish a status.
  SimulatedCluster cluster({.nodes = 5, .log_write = {Duration(40'000), Duration(50'000)}}, {});
  cluster.start();
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.clients->have_all_progressed(); }, kMembershipStepTimeout));
  SimulatedNode* const leader = cluster.leader();
  ASSERT_NE(leader, nullptr);
  std::vector<SimulatedNode*> followers = cluster.all_nodes();
  std::erase(followers, leader);
  const std::vector<std::uint64_t> failed = {followers[0]->id().value(), followers[1]->id().value()};
  followers[0]->crash(CrashKind::killed);
  followers[1]->crash(CrashKind::killed);

  const std::uint64_t changes_before = leader->status().configuration_changes;
  std::set<base::NodeId> reported_during_change;
  cluster.observe_status([&](const SimulatedNode& node) {
    const ReportedRoles roles = reported_roles(node);
    if (node.status().is_changing_membership && roles.voters.size() == 3) {
      reported_during_change.insert(node.id());
      EXPECT_EQ(roles.learners, failed) << "in the status of node " << node.id().value();
    }
  });
  ASSERT_TRUE(cluster.run_until(
      [&] { return reported_roles(*leader).learners == failed && !leader->status().is_changing_membership; },
      kMembershipStepTimeout));
  EXPECT_EQ(reported_during_change.size(), 3U);
  EXPECT_EQ(leader->status().configuration_changes, changes_before + 2)
      << "the leader enters the joint configuration and leaves it";
}

// The leader demotes a voter to a learner once the voter has been unresponsive for 10 seconds
// (docs/protocol.md, rule 12). With two of five voters down, a majority needs all three running nodes. A
// long pause of any of them therefore causes an election. If each election restarted the 10 seconds, frequent
// pauses would prevent the demotion just when the cluster needs it most.
TEST(MembershipStatus, FailedVotersAreDemotedDespiteFrequentElections) {
  SimulatedCluster cluster({.nodes = 5}, {});
  cluster.start();
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.clients->have_all_progressed(); }, kMembershipStepTimeout));
  cluster.clients->stop();
  const std::vector<SimulatedNode*> nodes = cluster.all_nodes();
  nodes[3]->crash(CrashKind::killed);
  nodes[4]->crash(CrashKind::killed);
  const std::uint64_t term_before = nodes[0]->status().term;
  for (std::size_t pause = 0; pause < 15 && reported_roles(*nodes[0]).learners.empty(); ++pause) {
    nodes[pause % 3]->freeze(Duration(700'000));
    cluster.run_for(Duration(4'000'000));
  }
  EXPECT_GE(nodes[0]->status().term, term_before + 3);
  EXPECT_EQ(reported_roles(*nodes[0]).learners, (std::vector<std::uint64_t>{4, 5}));
}

// A new node replays the log, and so passes through the cluster's former configurations. Those may lack a
// member that runs an older release, so the node must not conclude from them that all members support a new
// state format (docs/protocol.md, rule 19).
TEST(MembershipStatus, JoiningNodeAllowsNoNewFormatUntilItsLogListsIt) {
  // These flow limits make the replay last long enough for the new node to publish several statuses.
  SimulatedCluster cluster(
      {.nodes = 1, .flow = {.max_append_entries = 1, .max_inflight_appends = 1}, .retention = {}}, {});
  cluster.start();
  cluster.run_for(Duration(3'000'000));
  cluster.clients->stop();
  SimulatedNode& joining = cluster.add_node();
  int statuses_with_former_members = 0;
  joining.observe_status([&](const SimulatedNode& node) {
    if (node.status().nodes.size() == 1) {
      ++statuses_with_former_members;
      EXPECT_EQ(node.status().newest_common_command, 0U);
    }
  });
  joining.start();
  ASSERT_TRUE(cluster.run_until([&] { return joining.is_ready(); }, kMembershipStepTimeout));
  EXPECT_GT(statuses_with_former_members, 0);
  EXPECT_EQ(joining.status().newest_common_command, chat::kNewestCommand);
}

// When a read completes, the node's status must show the set of voters that was in effect at the read's
// position, or a later set. An upload relies on this to find out whether the voters have changed
// (docs/protocol.md, rule 20).
TEST(MembershipStatus, ShowsAMembershipChangeBeforeAReadSeesIt) {
  SimulatedCluster cluster({.nodes = 3}, {});
  cluster.start();
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.clients->have_all_progressed(); }, kMembershipStepTimeout));
  SimulatedNode& follower = *cluster.nodes.at(cluster.nodes.front().get() == cluster.leader() ? 1 : 0);
  std::size_t most_voters_seen = 0;
  bool is_reading = false;
  const auto check_status = [&](const auto& result, const node::AsOf& as_of) {
    is_reading = false;
    if (result) {
      const Voters voters = voters_of(follower.status());
      EXPECT_TRUE(cluster.log_checker.were_voters_at_or_after(raft::Index(as_of.position.value()), voters))
          << "at position " << as_of.position.value();
      most_voters_seen = std::max(most_voters_seen, voters.size());
    }
  };
  const auto keep_reading = [&] {
    if (!std::exchange(is_reading, true)) {
      follower.read(kMembershipStepTimeout, check_status);
    }
  };
  for (std::size_t voters = 4; voters <= 7; ++voters) {
    cluster.add_node().start();
    ASSERT_TRUE(cluster.run_until(
        [&] {
          keep_reading();
          return most_voters_seen == voters;
        },
        kMembershipStepTimeout));
  }
  ASSERT_TRUE(cluster.run_until([&] { return !is_reading; }, kMembershipStepTimeout));
}

}  // namespace
}  // namespace parley::sim
