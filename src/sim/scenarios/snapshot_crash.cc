#include "sim/scenarios/snapshot_crash.h"

#include "base/ensure.h"
#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kCaughtUpWithin{30'000'000};

}  // namespace

SnapshotCrashOutcome crash_while_catching_up(const SnapshotCrashOptions& options) {
  SimulatedCluster cluster({.seed = options.seed}, {});
  cluster.start();
  const auto all_write = [&] { return cluster.clients->have_all_progressed(); };
  base::ensure(cluster.run_until(all_write, kCaughtUpWithin), "a cluster without faults accepts writes");
  SimulatedNode* late = cluster.all_nodes().front();
  if (late == cluster.leader()) {
    late = cluster.all_nodes().back();
  }
  const raft::Index old_log_end = late->log_end();
  late->crash(CrashKind::killed);
  // Wait until the leader has compacted entries that the node lacks.
  const auto is_compacted = [&] {
    const SimulatedNode* const leader = cluster.leader();
    return leader != nullptr && leader->compacted_index() > old_log_end;
  };
  if (!cluster.run_until(is_compacted, kCaughtUpWithin)) {
    return SnapshotCrashOutcome::is_stuck;
  }
  late->start();
  late->crash_during(options.work, options.kind, options.operation);
  const std::uint64_t process_runs = late->process_runs();
  const auto has_caught_up = [&] {
    const SimulatedNode* const leader = cluster.leader();
    return leader != nullptr && late->is_running() && late->status().trouble.empty() &&
           late->status().commit_index >= leader->status().commit_index &&
           late->log_end() > old_log_end.next();
  };
  if (!cluster.run_until([&] { return late->process_runs() > process_runs || has_caught_up(); },
                         kCaughtUpWithin)) {
    return SnapshotCrashOutcome::is_stuck;
  }
  if (late->process_runs() == process_runs) {
    return SnapshotCrashOutcome::did_not_crash;
  }
  return cluster.run_until(has_caught_up, kCaughtUpWithin) ? SnapshotCrashOutcome::recovered
                                                           : SnapshotCrashOutcome::is_stuck;
}

}  // namespace parley::sim
