// Restores an old copy of a node's data folder, and raises that node's term before it meets the only peer
// that has recorded its longer log (docs/protocol.md, rule 14).
#include <gtest/gtest.h>

#include <map>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kRollbackStepTime{3'000'000};

// Starts a cluster of three nodes, and copies the followers' disks. Then cuts off the leader, so that the
// followers elect a new leader and commit entries in a new term. These two nodes lose power and restart, and
// the one that was still a follower gets its old disk back. Finally the new leader loses power again.
//
// Returns true if the restored node has learned the new term. Returns false if the new leader had saved that
// node's durable position before the power failure, so that the rollback was detected at once.
bool roll_back_and_raise_term(SimulatedCluster& cluster) {
  cluster.start();
  cluster.run_for(cluster.rng.between(Duration(2'000'000), Duration(3'000'000)));
  SimulatedNode* const old_leader = cluster.leader();
  std::vector<SimulatedNode*> others = cluster.all_nodes();
  std::erase(others, old_leader);
  cluster.clients->use_only(others);
  std::map<base::NodeId, SimulatedNode::DiskImage> copies;
  for (const SimulatedNode* const node : others) {
    copies[node->id()] = node->copy_disk();
  }
  cluster.run_for(Duration(200'000));

  for (const SimulatedNode* const node : others) {
    cluster.network.cut(old_leader->id(), node->id());
    cluster.network.cut(node->id(), old_leader->id());
  }
  const std::uint64_t old_term = old_leader->status().term;
  EXPECT_TRUE(cluster.run_until([&] { return cluster.log_checker.newest_applied_term().value() > old_term; },
                                kRollbackStepTime));
  SimulatedNode* const new_leader = cluster.leader();
  SimulatedNode* const restored = others.front() == new_leader ? others.back() : others.front();
  const raft::Member member = restored->member();
  cluster.network.reset(old_leader->id(), new_leader->id());  // Drops the entries that the cut holds back.
  new_leader->crash(CrashKind::power_failed);
  restored->crash(CrashKind::power_failed);
  restored->restore_disk(member, copies.at(restored->id()));
  restored->start();
  new_leader->start();

  const bool has_new_term =
      cluster.run_until([&] { return restored->status().term > old_term; }, kRollbackStepTime);
  new_leader->crash(CrashKind::power_failed);
  return has_new_term;
}

TEST(RollbackDetection, RestoredNodeWithRaisedTermDoesNotHelpToElectAnOutdatedLeader) {
  int runs_with_raised_term = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    SimulatedCluster cluster({.seed = seed}, {});
    runs_with_raised_term += roll_back_and_raise_term(cluster) ? 1 : 0;
    // Neither of the two running nodes has the newest committed entries.
    cluster.network.heal_all();
    cluster.run_for(kRollbackStepTime);
    EXPECT_EQ(cluster.leader(), nullptr);
    EXPECT_EQ(cluster.history.violation(), std::nullopt);
  }
  EXPECT_GT(runs_with_raised_term, 0);
}

}  // namespace
}  // namespace parley::sim
