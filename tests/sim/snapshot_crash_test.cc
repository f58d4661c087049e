// Crashes a lagging node at each disk operation of receiving and installing a snapshot, and checks that the
// node catches up afterwards (tests/scenarios.md, J8).
#include "sim/scenarios/snapshot_crash.h"

#include <gtest/gtest.h>

#include "seed_count.h"

namespace parley::sim {
namespace {

constexpr std::uint64_t kMostOperations = 200;

TEST(SnapshotCrash, node_recovers_from_crash_at_every_step_of_snapshot_install) {
  for (const DiskWork work : {DiskWork::takes_snapshot, DiskWork::installs_snapshot}) {
    for (const Death how : {Death::killed, Death::power_failed}) {
      std::uint64_t operation = 0;
      LateNode outcome = LateNode::came_back;
      for (; outcome == LateNode::came_back && operation < kMostOperations; ++operation) {
        outcome = die_while_catching_up({.work = work, .operation = operation, .how = how});
      }
      EXPECT_EQ(outcome, LateNode::did_not_die) << "operation " << operation - 1;
      EXPECT_GT(operation, work == DiskWork::takes_snapshot ? 10U : 2U);
    }
  }
}

}  // namespace
}  // namespace parley::sim
