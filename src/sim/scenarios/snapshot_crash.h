// A scripted scenario (tests/scenarios.md, J8): a node is down until it needs a snapshot, crashes at a chosen
// disk operation while receiving or installing that snapshot, and must still catch up after its restart. The
// scenario runs on the calling thread.
#pragma once

#include <cstdint>

#include "sim/node/simulated_node.h"

namespace parley::sim {

struct SnapshotCrashOptions {
  std::uint64_t seed = 1;
  // The activity during which the node crashes: either receives_snapshot or installs_snapshot.
  DiskWork work = DiskWork::receives_snapshot;
  std::uint64_t operation = 0;  // The disk operation of `work` at which the node crashes, counted from 0.
  CrashKind kind = CrashKind::killed;
};

enum class SnapshotCrashOutcome : std::uint8_t {
  did_not_crash,  // The node caught up before it reached the chosen disk operation.
  recovered,      // The node crashed, restarted and caught up with the leader.
  is_stuck,
};

[[nodiscard]] SnapshotCrashOutcome crash_while_catching_up(const SnapshotCrashOptions& options);

}  // namespace parley::sim
