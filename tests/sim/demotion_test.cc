// Tests what the nodes report while the leader demotes two failed voters of five (tests/scenarios.md, J12).
// Changing two voters at once needs a joint configuration.
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <vector>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kDemotionStepTimeout{30'000'000};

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

// The rest of the server treats a node that is missing from the status as removed. It would reject calls from
// that node's web app, and a CA rotation would go on without that node.
TEST(Demotion, StatusListsVotersThroughoutTheirDemotion) {
  // With slow disks, the joint configuration lasts long enough for every node to publish a status.
  SimulatedCluster cluster({.nodes = 5, .log_write = {Duration(40'000), Duration(50'000)}}, {});
  cluster.start();
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.clients->have_all_progressed(); }, kDemotionStepTimeout));
  SimulatedNode* const leader = cluster.leader();
  ASSERT_NE(leader, nullptr);
  std::vector<SimulatedNode*> followers = cluster.all_nodes();
  std::erase(followers, leader);
  const std::vector<std::uint64_t> failed = {followers[0]->id().value(), followers[1]->id().value()};
  followers[0]->crash(CrashKind::killed);
  followers[1]->crash(CrashKind::killed);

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
      kDemotionStepTimeout));
  EXPECT_EQ(reported_during_change.size(), 3U);
}

}  // namespace
}  // namespace parley::sim
