#include "sim/scenarios/snapshot_crash.h"

#include "base/ensure.h"
#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kCaughtUpWithin{30'000'000};

}  // namespace

LateNode die_while_catching_up(const LateNodeOptions& options) {
  ShippedCluster cluster({.seed = options.seed}, {});
  cluster.start();
  const auto all_write = [&] { return cluster.people->have_all_gone_on(); };
  base::ensure(cluster.run_until(all_write, kCaughtUpWithin), "a quiet cluster takes writes");
  ShippedNode* late = cluster.everybody().front();
  if (late == cluster.leader()) {
    late = cluster.everybody().back();
  }
  const raft::Index had = late->log_end();
  late->die(Death::killed);
  // Wait until the leader has compacted entries that the node lacks.
  const auto is_gone = [&] {
    const ShippedNode* const leader = cluster.leader();
    return leader != nullptr && leader->compacted() > had;
  };
  if (!cluster.run_until(is_gone, kCaughtUpWithin)) {
    return LateNode::is_stuck;
  }
  late->start();
  late->die_while(options.work, options.how, options.operation);
  const std::uint64_t lives = late->lives();
  const auto has_all = [&] {
    const ShippedNode* const leader = cluster.leader();
    return leader != nullptr && late->runs() && late->status().trouble.empty() &&
           late->status().commit_index >= leader->status().commit_index && late->log_end() > had.next();
  };
  if (!cluster.run_until([&] { return late->lives() > lives || has_all(); }, kCaughtUpWithin)) {
    return LateNode::is_stuck;
  }
  if (late->lives() == lives) {
    return LateNode::did_not_die;
  }
  return cluster.run_until(has_all, kCaughtUpWithin) ? LateNode::came_back : LateNode::is_stuck;
}

}  // namespace parley::sim
