#include "sim/scenarios/planned_maintenance.h"

#include <functional>
#include <vector>

#include "node/api/readiness.h"

namespace parley::sim {
namespace {

constexpr int kMaintenanceSteps = 4;
constexpr Duration kAllReadyWithin{40'000'000};
constexpr Duration kReadinessPollEvery{10'000};
constexpr Duration kLongestStop{2'000'000};  // Long enough for the stopped voters to be demoted.
constexpr Duration kLongestJoinStage{3'000'000};

// Runs the cluster until `condition` holds. Checking the condition after every event would be too expensive,
// so this function checks it at most once per kReadinessPollEvery. Returns false after the timeout.
bool poll_until(SimulatedCluster& cluster, const std::function<bool()>& condition, Duration timeout) {
  Time next_poll{0};
  return cluster.run_until(
      [&] {
        if (cluster.scheduler.now() < next_poll) {
          return false;
        }
        next_poll = cluster.scheduler.now() + kReadinessPollEvery;
        return condition();
      },
      timeout);
}

bool wait_until_all_ready(SimulatedCluster& cluster, const SimulatedOperator& cluster_operator,
                          const FileChecker& files) {
  return poll_until(
      cluster, [&] { return cluster_operator.is_membership_settled() && files.are_all_members_ready(); },
      kAllReadyWithin);
}

// Makes a joining node miss uploads while it is a learner. Learners normally receive every upload, so they
// rarely lack a chunk when they are promoted. Once the learner has copied the existing files, this function
// blocks the messages to it from all nodes except the leader. At its promotion, the node then lacks the
// chunks that were uploaded through those nodes, and must fetch them before it reports ready.
void withhold_uploads_until_promotion(SimulatedCluster& cluster, const SimulatedNode& joiner) {
  const auto is_voter = [&joiner] {
    return joiner.is_running() && node::is_confirmed_voter(joiner.status());
  };
  const auto has_copied_files = [&joiner] {
    return joiner.is_running() && joiner.full_status().blob_state == node::BlobState::current;
  };
  if (!poll_until(cluster, has_copied_files, kLongestJoinStage) || is_voter()) {
    return;
  }
  cluster.trace.record_for(joiner.id(), "receives messages only from the leader until it is promoted");
  cluster.history.count_event("uploads_withheld_from_learner");
  for (const SimulatedNode* const sender : cluster.all_nodes()) {
    if (sender != &joiner && sender != cluster.leader()) {
      cluster.network.limit_send_queue(sender->id(), joiner.id(), 0);
    }
  }
  poll_until(cluster, is_voter, kLongestJoinStage);
  cluster.network.heal_all();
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
    const SimulatedNode* joiner = nullptr;
    const std::uint64_t choice = rng.below(6);
    if (choice < 3) {
      if (SimulatedNode* const node = rng.pick(cluster_operator.members());
          cluster_operator.replace_disk(*node)) {
        node->start();
        joiner = node;
      }
    } else if (choice == 3) {
      stop_minority_for_a_while(cluster, cluster_operator, rng);
    } else if (choice == 4) {
      joiner = cluster_operator.add_node() ? cluster.nodes.back().get() : nullptr;
    } else {
      cluster_operator.remove_node();
    }
    if (joiner != nullptr && rng.coin()) {
      withhold_uploads_until_promotion(cluster, *joiner);
    }
  }
}

}  // namespace parley::sim
