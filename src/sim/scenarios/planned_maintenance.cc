#include "sim/scenarios/planned_maintenance.h"

#include <vector>

namespace parley::sim {
namespace {

constexpr int kMaintenanceSteps = 4;
constexpr Duration kAllReadyWithin{40'000'000};
constexpr Duration kReadinessPollEvery{10'000};
constexpr Duration kLongestStop{2'000'000};  // Long enough for the stopped voters to be demoted.

bool wait_until_all_ready(SimulatedCluster& cluster, const SimulatedOperator& cluster_operator,
                          const FileChecker& files) {
  Time next_poll{0};
  return cluster.run_until(
      [&] {
        if (cluster.scheduler.now() < next_poll) {
          return false;
        }
        next_poll = cluster.scheduler.now() + kReadinessPollEvery;
        return cluster_operator.is_membership_settled() && files.are_all_members_ready();
      },
      kAllReadyWithin);
}

void stop_minority_for_a_while(SimulatedCluster& cluster, const SimulatedOperator& cluster_operator,
                               Rng& rng) {
  std::vector<SimulatedNode*> stopped = cluster_operator.voters();
  rng.shuffle(stopped);
  stopped.resize((stopped.size() - 1) / 2);
  for (SimulatedNode* const node : stopped) {
    cluster.trace.record_for(node->id(), "is stopped for maintenance");
    node->crash(CrashKind::power_failed);
  }
  cluster.run_for(rng.between(Duration(0), kLongestStop));
  for (SimulatedNode* const node : stopped) {
    if (!node->is_running()) {
      node->start();
    }
  }
}

}  // namespace

void run_planned_maintenance(SimulatedCluster& cluster, SimulatedOperator& cluster_operator,
                             FileChecker& files, Rng rng) {
  for (int step = 0; step < kMaintenanceSteps; ++step) {
    if (!wait_until_all_ready(cluster, cluster_operator, files)) {
      cluster.history.report_violation("a member did not become ready with all files during maintenance");
      return;
    }
    files.check_copies();
    const std::uint64_t choice = rng.below(6);
    if (choice < 3) {
      if (SimulatedNode* const node = rng.pick(cluster_operator.members());
          cluster_operator.replace_disk(*node)) {
        node->start();
      }
    } else if (choice == 3) {
      stop_minority_for_a_while(cluster, cluster_operator, rng);
    } else if (choice == 4) {
      cluster_operator.add_node();
    } else {
      cluster_operator.remove_node();
    }
  }
}

}  // namespace parley::sim
