// Changes a cluster's membership continuously under full send load. Three nodes grow to five, nodes are
// replaced, the five shrink to three and grow again, and then fail one by one until two are left.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <functional>
#include <random>
#include <string>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/soak/support/soak_run.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using std::chrono::steady_clock;

class MembersSoak : public ::testing::Test {
 protected:
  // Runs `change`, waits until 200 more sends are acknowledged, and prints the step's duration and the
  // longest gap between acknowledgements.
  void step(const std::string& name, const std::function<void()>& change) {
    const auto began = steady_clock::now();
    const std::uint64_t before = workload_.acknowledged();
    [[maybe_unused]] const auto earlier = workload_.take_longest_gap();
    change();
    workload_.wait_for_more(200);
    const std::chrono::duration<double> took = steady_clock::now() - began;
    print_progress("{:<28}{:>8.1f} s{:>10} sends, longest gap {:>5} ms", name, took.count(),
                   workload_.acknowledged() - before, workload_.take_longest_gap().count());
  }

  // Node 4 joins through --join, and node 5 is added with `parley cluster add`. If node 5 was removed
  // earlier, the leader may still be dialing node 5's old address. If node 5 listened there again, the leader
  // would connect to it and add it before the test runs the command. Node 5 therefore gets a new address.
  void join_both() {
    cluster_.wipe(4);
    cluster_.start(4);
    cluster_.wipe(5);
    cluster_.change_peer_address(5);
    cluster_.start_with_unreachable_join_address(5);
    run_admin_operation(cluster_, 1, {"add", "5", to_string(cluster_.peer_address(5))}, "added node 5;");
    wait_until_voter(cluster_, 4);
    wait_until_voter(cluster_, 5);
  }

  void remove(int node) {
    run_admin_operation(cluster_, 1, {"remove", std::to_string(node)}, fmt::format("removed node {}", node));
    EXPECT_TRUE(wait_until([&] { return !cluster_.is_running(node); })) << "the removed node does not exit";
  }

  // Kills three of the five nodes, first the leader and then two at random, and restarts them at the end.
  // Before the third kill, waits until the current leader has demoted both dead nodes to learners. Three
  // voters then remain, so the two that survive the third kill are still a majority.
  void fail_down_to_two() {
    std::vector<int> alive = cluster_.ids();
    std::ranges::shuffle(alive, random_);
    std::ranges::iter_swap(std::ranges::find(alive, cluster_.wait_for_leader()), alive.end() - 1);
    while (alive.size() > 2) {
      const int victim = alive.back();
      alive.pop_back();
      step(fmt::format("node {} dies: {} are left", victim, alive.size()),
           [&] { cluster_.stop(victim, SIGKILL); });
      if (alive.size() == 3) {
        step("the dead nodes are demoted", [&] {
          EXPECT_TRUE(wait_until([&] { return all_voters(cluster_, alive.front()).size() == 3; }));
        });
      }
    }
    step("all are back", [&] {
      for (const int node : cluster_.ids()) {
        if (!cluster_.is_running(node)) {
          cluster_.start(node);
        }
      }
      // Ask a node that was not killed. A restarted node may still have the old configuration, from before
      // the dead nodes were demoted. It would then report five voters before those nodes are promoted again.
      EXPECT_TRUE(wait_until([&] { return healthy_voters(cluster_, alive.front()).size() == 5; }));
    });
  }

  const SoakOptions soak_ = soak_options(1);
  std::mt19937_64 random_{soak_.seed};
  Cluster cluster_{{.nodes = 5, .initial_nodes = 3}};
  MixedWorkload workload_{cluster_, {.users = soak_.is_short ? 8U : 32U, .seed = soak_.seed}};
};

TEST_F(MembersSoak, ContinuousMembershipChangesLoseNothing) {
  for (int round = 1; round <= soak_.rounds && !HasFailure(); ++round) {
    print_progress("round {}", round);
    step("3 nodes", [] {});
    step("4 and 5 join", [&] { join_both(); });
    const int leader = cluster_.wait_for_leader();
    for (const int node : soak_.is_short ? std::vector{leader} : cluster_.ids()) {
      step(fmt::format("node {} is replaced", node), [&] {
        wipe_and_restart(cluster_, node);
        wait_until_voter(cluster_, node);
      });
    }
    step("5 is removed", [&] { remove(5); });
    step("4 is removed", [&] { remove(4); });
    step("4 and 5 join anew", [&] { join_both(); });
    fail_down_to_two();
    if (round < soak_.rounds) {
      step("5 and 4 are removed", [&] {
        remove(5);
        remove(4);
      });
    }
  }
  const CheckResult result =
      finish_and_check(cluster_, workload_, cluster_.ids(), fmt::format("members-{}", soak_.seed));
  print_progress("{} acknowledged; lost {}, duplicated {}, reordered {}, diverged {}",
                 workload_.acknowledged(), result[Anomaly::lost], result[Anomaly::duplicated],
                 result[Anomaly::reordered], result[Anomaly::diverged]);
}

}  // namespace
}  // namespace parley::testing
