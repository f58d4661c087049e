// Tests rollback detection in a hard case. A node's data folder is replaced by an old copy, and only one peer
// has recorded that the node's log was longer. The peer's record also names the term in which the log had
// that length. The restored node reaches a later term, and only then connects to that peer. In a later term,
// a shorter log alone does not prove a rollback, because a new leader may have overwritten uncommitted
// entries (docs/protocol.md, rule 14).
#include <gtest/gtest.h>

#include <functional>
#include <map>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kRollbackStepTimeout{3'000'000};
constexpr Duration kSeveralHeartbeats{200'000};

// The roles of the three nodes after restore_follower().
struct RollbackRoles {
  SimulatedNode& old_leader;  // Is cut off, and has recorded how long the restored node's log was.
  SimulatedNode& new_leader;  // Has the only remaining copy of the newest committed entries.
  SimulatedNode& restored;
};

void cut_both_ways(SimulatedCluster& cluster, const SimulatedNode& one, const SimulatedNode& other) {
  cluster.network.cut(one.id(), other.id());
  cluster.network.cut(other.id(), one.id());
}

// Starts a cluster of three nodes, and copies the followers' disks. Then cuts off the leader, so that the
// followers elect a new leader and commit entries in a new term. These two nodes lose power and restart, and
// the one that was still a follower gets its old disk back.
RollbackRoles restore_follower(SimulatedCluster& cluster) {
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
  cluster.run_for(kSeveralHeartbeats);

  for (const SimulatedNode* const node : others) {
    cut_both_ways(cluster, *old_leader, *node);
  }
  const std::uint64_t old_term = old_leader->status().term;
  EXPECT_TRUE(cluster.run_until([&] { return cluster.log_checker.newest_applied_term().value() > old_term; },
                                kRollbackStepTimeout));
  cluster.run_for(Duration(50'000));
  SimulatedNode* const new_leader = cluster.leader();
  SimulatedNode* const restored = others.front() == new_leader ? others.back() : others.front();
  const raft::Member member = restored->member();
  cluster.network.reset(old_leader->id(), new_leader->id());  // Drops the entries that the cut holds back.
  new_leader->crash(CrashKind::power_failed);
  restored->crash(CrashKind::power_failed);
  restored->restore_disk(member, copies.at(restored->id()));
  restored->start();
  new_leader->start();
  return {.old_leader = *old_leader, .new_leader = *new_leader, .restored = *restored};
}

// Calls restore_follower() on 20 seeded clusters, and runs `scenario` once the restored node has learned the
// new leader's term.
//
// Some clusters never reach that point, and are skipped. In those clusters, the new leader had saved its
// record of the restored node's log length to disk before both nodes lost power. That record reveals the
// rollback as soon as the two nodes reconnect. The restored node then ignores all Raft messages, so it never
// learns the new term.
//
// `scenario` must crash the new leader. Neither of the two remaining nodes then has the newest committed
// entries, so they must not elect a leader.
void expect_no_leader_after(const std::function<void(SimulatedCluster&, const RollbackRoles&)>& scenario) {
  int runs = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    // Followers catch up one entry at a time, and not by snapshot, so that a scenario can interrupt them.
    SimulatedCluster cluster(
        {.seed = seed, .flow = {.max_append_entries = 1, .max_inflight_appends = 1}, .retention = {}}, {});
    const RollbackRoles nodes = restore_follower(cluster);
    if (!cluster.run_until([&] { return nodes.restored.status().term > nodes.old_leader.status().term; },
                           kRollbackStepTimeout)) {
      continue;
    }
    ++runs;
    scenario(cluster, nodes);
    cluster.network.heal_all();
    cluster.run_for(kRollbackStepTimeout);
    EXPECT_EQ(cluster.leader(), nullptr);
    EXPECT_EQ(cluster.history.violation(), std::nullopt);
  }
  EXPECT_GT(runs, 0);
}

TEST(RollbackDetection, WorksAfterTheRestoredNodeHasLearnedALaterTerm) {
  expect_no_leader_after(
      [](SimulatedCluster&, const RollbackRoles& nodes) { nodes.new_leader.crash(CrashKind::power_failed); });
}

TEST(RollbackDetection, WorksAfterTheRestoredNodeHasRestartedInALaterTerm) {
  expect_no_leader_after([](SimulatedCluster& cluster, const RollbackRoles& nodes) {
    nodes.new_leader.crash(CrashKind::power_failed);
    cluster.run_for(kSeveralHeartbeats);  // The restored node saves the later term.
    nodes.restored.crash(CrashKind::killed);
    nodes.restored.start();
  });
}

TEST(RollbackDetection, WorksAfterALaterLeaderHasRecordedTheShorterLog) {
  expect_no_leader_after([](SimulatedCluster& cluster, const RollbackRoles& nodes) {
    // The restored node acknowledges one entry, and then its disk stalls before it has caught up.
    const raft::Index second_entry = nodes.restored.log_end().next().next();
    EXPECT_TRUE(
        cluster.run_until([&] { return nodes.restored.log_end() >= second_entry; }, kRollbackStepTimeout));
    nodes.restored.stall_disk(4 * kSeveralHeartbeats);
    cluster.run_for(kSeveralHeartbeats);

    // The old leader receives the positions that the new leader has recorded for the members, but cannot
    // store the new leader's entries.
    nodes.old_leader.stall_disk(3 * kSeveralHeartbeats);
    cluster.network.heal_all();
    cut_both_ways(cluster, nodes.old_leader, nodes.restored);
    cluster.run_for(2 * kSeveralHeartbeats);
    nodes.new_leader.crash(CrashKind::power_failed);
  });
}

}  // namespace
}  // namespace parley::sim
