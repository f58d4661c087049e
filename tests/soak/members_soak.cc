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
  // Runs `change`, waits for 200 more sends, and prints the step's duration and the longest gap between
  // sends.
  void step(const std::string& name, const std::function<void()>& change) {
    const auto began = steady_clock::now();
    const std::uint64_t before = crowd_.acknowledged();
    [[maybe_unused]] const auto earlier = crowd_.take_longest_gap();
    change();
    crowd_.wait_for_more(200);
    const std::chrono::duration<double> took = steady_clock::now() - began;
    say("{:<28}{:>8.1f} s{:>10} sends, longest gap {:>5} ms", name, took.count(),
        crowd_.acknowledged() - before, crowd_.take_longest_gap().count());
  }

  // Node 4 joins through --join, and node 5 is added with `parley cluster add`.
  void join_both() {
    cluster_.wipe(4);
    cluster_.start(4);
    cluster_.wipe(5);
    cluster_.start_to_be_added(5);
    order(cluster_, 1, {"add", "5", to_string(cluster_.peer_address(5))}, "node 5 is a member now");
    wait_until_it_votes(cluster_, 4);
    wait_until_it_votes(cluster_, 5);
  }

  void remove(int node) {
    order(cluster_, 1, {"remove", std::to_string(node)}, fmt::format("node {} is removed", node));
    EXPECT_TRUE(wait_until([&] { return !cluster_.is_running(node); })) << "it does not end by itself";
  }

  // Kills the leader and then two random nodes, and restarts all three at the end. Before the third kill,
  // waits until the leader has demoted the first two, so that two nodes are still a majority.
  void go_down_to_two() {
    std::vector<int> alive = cluster_.ids();
    std::ranges::shuffle(alive, random_);
    std::ranges::iter_swap(std::ranges::find(alive, cluster_.wait_for_leader()), alive.end() - 1);
    while (alive.size() > 2) {
      const int victim = alive.back();
      alive.pop_back();
      step(fmt::format("node {} dies: {} are left", victim, alive.size()),
           [&] { cluster_.stop(victim, SIGKILL); });
      if (alive.size() == 3) {
        step("the dead ones count no more", [&] {
          EXPECT_TRUE(wait_until([&] { return voters_that_count(cluster_, alive.front()).size() == 3; }));
        });
      }
    }
    step("all are back", [&] {
      for (const int node : cluster_.ids()) {
        if (!cluster_.is_running(node)) {
          cluster_.start(node);
        }
      }
      for (const int node : cluster_.ids()) {
        wait_until_it_votes(cluster_, node);
      }
    });
  }

  const RunOptions run_ = run_options(1);
  std::mt19937_64 random_{run_.seed};
  Cluster cluster_{{.nodes = 5, .founders = 3}};
  Crowd crowd_{cluster_, {.people = run_.is_short ? 8U : 32U, .seed = run_.seed}};
};

TEST_F(MembersSoak, ContinuousMembershipChangesLoseNothing) {
  for (int round = 1; round <= run_.rounds && !HasFailure(); ++round) {
    say("round {}", round);
    step("3 nodes", [] {});
    step("4 and 5 join", [&] { join_both(); });
    const int leader = cluster_.wait_for_leader();
    for (const int node : run_.is_short ? std::vector{leader} : cluster_.ids()) {
      step(fmt::format("node {} is replaced", node), [&] {
        lose_disk(cluster_, node);
        wait_until_it_votes(cluster_, node);
      });
    }
    step("5 is removed", [&] { remove(5); });
    step("4 is removed", [&] { remove(4); });
    step("4 and 5 join anew", [&] { join_both(); });
    go_down_to_two();
    if (round < run_.rounds) {
      step("5 and 4 are removed", [&] {
        remove(5);
        remove(4);
      });
    }
  }
  const Verdict verdict = conclude(cluster_, crowd_, cluster_.ids(), fmt::format("members-{}", run_.seed));
  say("{} acknowledged; lost {}, doubled {}, reordered {}, diverged {}", crowd_.acknowledged(),
      verdict[Flaw::lost], verdict[Flaw::doubled], verdict[Flaw::reordered], verdict[Flaw::diverged]);
}

}  // namespace
}  // namespace parley::testing
