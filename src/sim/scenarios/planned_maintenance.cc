#include "sim/scenarios/planned_maintenance.h"

#include <vector>

namespace parley::sim {
namespace {

constexpr int kMaintenanceSteps = 4;
constexpr Duration kInOrderWithin{40'000'000};
constexpr Duration kReadinessPollEvery{10'000};
constexpr Duration kLongestStop{2'000'000};  // Long enough for the stopped voters to be demoted.

bool wait_until_in_order(ShippedCluster& cluster, const Operator& the_operator, const FileChecker& files) {
  Time next_poll{0};
  return cluster.run_until(
      [&] {
        if (cluster.scheduler.now() < next_poll) {
          return false;
        }
        next_poll = cluster.scheduler.now() + kReadinessPollEvery;
        return the_operator.has_what_it_wants() && files.are_all_members_in_order();
      },
      kInOrderWithin);
}

void stop_minority_for_a_while(ShippedCluster& cluster, const Operator& the_operator, Rng& rng) {
  std::vector<ShippedNode*> stopped = the_operator.voters();
  rng.shuffle(stopped);
  stopped.resize((stopped.size() - 1) / 2);
  for (ShippedNode* const node : stopped) {
    cluster.story.tell_of(node->id(), "is stopped for maintenance");
    node->die(Death::power_failed);
  }
  cluster.run_for(rng.between(Duration(0), kLongestStop));
  for (ShippedNode* const node : stopped) {
    if (!node->runs()) {
      node->start();
    }
  }
}

}  // namespace

void run_maintenance(ShippedCluster& cluster, Operator& the_operator, FileChecker& files, Rng rng) {
  for (int step = 0; step < kMaintenanceSteps; ++step) {
    if (!wait_until_in_order(cluster, the_operator, files)) {
      cluster.history.report("during maintenance, a member does not become ready with all files");
      return;
    }
    files.check_copies();
    const std::uint64_t choice = rng.below(6);
    if (choice < 3) {
      if (ShippedNode* const node = rng.pick(the_operator.members()); the_operator.replace_disk(*node)) {
        node->start();
      }
    } else if (choice == 3) {
      stop_minority_for_a_while(cluster, the_operator, rng);
    } else if (choice == 4) {
      the_operator.add_node();
    } else {
      the_operator.remove_node();
    }
  }
}

}  // namespace parley::sim
