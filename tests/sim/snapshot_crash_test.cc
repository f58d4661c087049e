// Crashes a lagging node at each disk operation of receiving and installing a snapshot, and checks that the
// node catches up afterwards (tests/scenarios.md, J8).
#include "sim/scenarios/snapshot_crash.h"

#include <gtest/gtest.h>

#include "seed_count.h"

namespace parley::sim {
namespace {

constexpr std::uint64_t kMaxOperations = 200;

TEST(SnapshotCrash, NodeRecoversFromCrashAtEveryStepOfSnapshotInstall) {
  for (const DiskWork work : {DiskWork::receives_snapshot, DiskWork::installs_snapshot}) {
    for (const CrashKind crash_kind : {CrashKind::killed, CrashKind::power_failed}) {
      std::uint64_t operation = 0;
      SnapshotCrashOutcome outcome = SnapshotCrashOutcome::recovered;
      for (; outcome == SnapshotCrashOutcome::recovered && operation < kMaxOperations; ++operation) {
        outcome = crash_while_catching_up({.work = work, .operation = operation, .kind = crash_kind});
      }
      EXPECT_EQ(outcome, SnapshotCrashOutcome::did_not_crash) << "operation " << operation - 1;
      EXPECT_GT(operation, work == DiskWork::receives_snapshot ? 10U : 2U);
    }
  }
}

}  // namespace
}  // namespace parley::sim
