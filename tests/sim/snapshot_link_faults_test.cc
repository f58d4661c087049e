// Lets a lagging node download a snapshot over links that lose, duplicate and reorder its pieces and
// requests.
#include <gtest/gtest.h>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kSnapshotArrivesWithin{60'000'000};
constexpr raft::Index kEntriesForSeveralPieces{5'000};

// Keeps a follower down until it needs a snapshot, and expects that it then installs one over faulty links.
// Returns the number of pieces that the network has dropped, delayed or duplicated. With `keeps_writing`, the
// clients use only the other nodes, so that their writes continue throughout. Those writes make the snapshot
// sender limit the rate at which it copies its state and sends the pieces.
std::uint64_t catch_up_over_faulty_links(std::uint64_t seed, bool keeps_writing) {
  SimulatedCluster cluster({.seed = seed}, {});
  cluster.start();
  const auto has_large_state = [&] {
    return cluster.leader() != nullptr && cluster.leader()->log_end() > kEntriesForSeveralPieces;
  };
  EXPECT_TRUE(cluster.run_until(has_large_state, 10 * kSnapshotArrivesWithin));
  const std::vector<SimulatedNode*> nodes = cluster.all_nodes();
  SimulatedNode* const late = nodes.front() == cluster.leader() ? nodes.back() : nodes.front();
  const raft::Index old_log_end = late->log_end();
  if (keeps_writing) {
    std::vector<SimulatedNode*> others = nodes;
    std::erase(others, late);
    cluster.clients->use_only(others);
  }
  late->crash(CrashKind::killed);
  const auto needs_snapshot = [&] {
    return cluster.leader() != nullptr && cluster.leader()->compacted_index() > old_log_end;
  };
  EXPECT_TRUE(cluster.run_until(needs_snapshot, kSnapshotArrivesWithin));
  for (const SimulatedNode* const other : nodes) {
    cluster.network.delay_and_duplicate(late->id(), other->id(), 40);
    cluster.network.delay_and_duplicate(other->id(), late->id(), 40);
  }
  late->start();
  // The node installs a snapshot only if the whole file passes its verification.
  EXPECT_TRUE(cluster.run_until([&] { return late->is_running() && late->compacted_index() > old_log_end; },
                                kSnapshotArrivesWithin));
  return cluster.network.disturbed_pieces();
}

TEST(SnapshotLinkFaults, NodeInstallsSnapshotDespiteLostRepeatedAndReorderedPieces) {
  constexpr std::uint64_t kRuns = 3;
  std::uint64_t disturbed_pieces = 0;
  for (std::uint64_t seed = 1; seed <= kRuns; ++seed) {
    SCOPED_TRACE(seed);
    disturbed_pieces += catch_up_over_faulty_links(seed, seed != 1);
  }
  EXPECT_GT(disturbed_pieces, kRuns);
}

}  // namespace
}  // namespace parley::sim
