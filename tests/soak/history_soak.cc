// Checks that the history of sends, reads, read marks and deletions is linearizable under faults. Each round
// picks two of five nodes, and kills, freezes or cuts off each of them. In about a third of the rounds, one
// of the two goes through a membership change instead: it loses its disk, or it is removed and rejoins.
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/process/support/namespace_network.h"
#include "tests/soak/support/soak_run.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

constexpr int kNodes = 5;

enum class Fault : std::uint8_t {
  killed,
  frozen,
  cut_off,             // Cut off from both peers and clients.
  cut_off_from_peers,  // Clients can still reach the node.
  count,
};
constexpr const char* kFaultNames[] = {"killed", "frozen", "cut off", "cut off from the nodes"};

enum class MembershipChange : std::uint8_t { none, disk_lost, removed_and_joined };

// The test network always puts its last machine behind a NAT gateway. This test does not need that, so its
// network has one machine more than there are nodes, and the last one stays unused.
ClusterOptions options_on(const Network& network) {
  ClusterOptions options = network.cluster_options();
  options.nodes = kNodes;
  options.initial_nodes = 3;
  return options;
}

class HistorySoak : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.wait_for_leader();
    for (const int node : {4, 5}) {
      cluster_.start(node);
    }
    for (const int node : {4, 5}) {
      wait_until_voter(cluster_, node);
    }
  }

  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }

  void inject_fault(int node, Fault fault) {
    switch (fault) {
      case Fault::killed:
        cluster_.stop(node, SIGKILL);
        break;
      case Fault::frozen:
        cluster_.freeze(node);
        break;
      case Fault::cut_off:
        network_.cut(node);
        break;
      default:
        network_.cut_from_peers(node);
    }
  }
  void heal(int node, Fault fault) {
    switch (fault) {
      case Fault::killed:
        cluster_.start(node);
        break;
      case Fault::frozen:
        cluster_.thaw(node);
        break;
      case Fault::cut_off:
        network_.heal(node);
        break;
      default:
        network_.heal_from_peers(node);
    }
  }

  void change(int node, MembershipChange change) {
    if (change == MembershipChange::disk_lost) {
      wipe_and_restart(cluster_, node);
    } else {
      run_admin_operation(cluster_, 1, {"remove", std::to_string(node), "--force"},
                          fmt::format("removed node {}", node));
      EXPECT_TRUE(wait_until([&] { return !cluster_.is_running(node); })) << "it does not end by itself";
      cluster_.wipe(node);
      cluster_.start(node);
    }
    wait_until_voter(cluster_, node);
  }

  // Waits until all nodes are voters again, though not necessarily caught up. The leader demotes nodes that
  // stay unreachable, and with fewer than five voters the next round's two faults could leave no majority.
  // `witness` must be a node that had no fault in this round, so that its view of the configuration is
  // current.
  void wait_until_all_are_voters(int witness) {
    EXPECT_TRUE(wait_until([&] { return all_voters(cluster_, witness).size() == kNodes; }));
  }

  void run_round(int round) {
    std::vector<int> nodes = cluster_.ids();
    std::ranges::shuffle(nodes, random_);
    const auto kind = below(6) > 1    ? MembershipChange::none
                      : below(2) == 0 ? MembershipChange::disk_lost
                                      : MembershipChange::removed_and_joined;
    // The first two nodes in `nodes` get this round's faults. In a round with a membership change, move node
    // 1 to the end, because admin operations and joining nodes must be able to reach it. In a round with a
    // removal, move node 4 or 5 to the front, because the test never removes one of the initial nodes.
    if (kind != MembershipChange::none) {
      std::ranges::iter_swap(std::ranges::find(nodes, 1), nodes.end() - 1);
    }
    if (kind == MembershipChange::removed_and_joined) {
      std::ranges::iter_swap(std::ranges::find(nodes, 4 + static_cast<int>(below(2))), nodes.begin());
    }
    std::map<int, Fault> faulty;
    for (const int node : {nodes[0], nodes[1]}) {
      if (node != nodes[0] || kind == MembershipChange::none) {
        faulty[node] = static_cast<Fault>(below(static_cast<std::uint64_t>(Fault::count)));
      }
    }
    std::string description;
    for (const auto& [node, fault] : faulty) {
      inject_fault(node, fault);
      description += fmt::format("; {} {}", node, kFaultNames[static_cast<std::size_t>(fault)]);
    }
    if (kind != MembershipChange::none) {
      change(nodes[0], kind);
      description +=
          fmt::format("; {} {}", nodes[0],
                      kind == MembershipChange::disk_lost ? "loses its disk" : "is removed, and joins anew");
    }
    workload_.wait_for_more(20);
    for (const auto& [node, fault] : faulty) {
      heal(node, fault);
    }
    workload_.wait_for_more(5);
    wait_until_all_are_voters(nodes.back());
    print_progress("{:>4}: longest gap {:>5} ms{}", round, workload_.take_longest_gap().count(), description);
  }

  const SoakOptions soak_ = soak_options(3);
  std::mt19937_64 random_{soak_.seed};
  Network network_{kNodes + 1};
  Cluster cluster_{options_on(network_)};
  MixedWorkload workload_{cluster_,
                          {.users = 6,
                           .devices = 2,
                           .mix = {.reads = 25, .counts = 10, .marks = 10, .deletions = 5},
                           .seed = soak_.seed,
                           .single_nodes = {1, 2, 3}}};
};

TEST_F(HistorySoak, HistoryStaysLinearizableUnderFaults) {
  for (int round = 1; round <= soak_.rounds && !HasFailure(); ++round) {
    run_round(round);
  }
  for (const int node : cluster_.ids()) {
    wait_until_voter(cluster_, node);
  }
  const CheckResult result =
      finish_and_check(cluster_, workload_, cluster_.ids(), fmt::format("history-{}", soak_.seed));
  std::map<std::size_t, std::size_t> kinds;
  for (const Operation& operation : workload_.history()) {
    ++kinds[operation.details.index()];
  }
  print_progress("{} operations ({} sends, {} marks, {} deletions, {} reads, {} counts)",
                 workload_.history().size(), kinds[0], kinds[1], kinds[2], kinds[3], kinds[4]);
  print_progress("lost {}, duplicated {}, reordered {}, diverged {}, misread {}", result[Anomaly::lost],
                 result[Anomaly::duplicated], result[Anomaly::reordered], result[Anomaly::diverged],
                 result[Anomaly::misread]);
}

}  // namespace
}  // namespace parley::testing
