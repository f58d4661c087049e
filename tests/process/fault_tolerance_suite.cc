// Tests a cluster of five under node failures while clients send messages. There are three cases:
// - Any two nodes are killed, frozen or stopped, repeatedly.
// - All nodes are restarted one by one.
// - Three nodes fail, so that the other two can serve only stale reads.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;
using ::testing::ElementsAreArray;
using ::testing::IsEmpty;

constexpr std::chrono::seconds kMaxGap{15};

void fail_pair(Cluster& cluster, std::pair<int, int> pair, int signal) {
  if (signal == SIGSTOP) {
    cluster.freeze(pair.first);
    cluster.freeze(pair.second);
  } else {
    cluster.stop(std::vector{pair.first, pair.second}, signal);
  }
}

void recover_pair(Cluster& cluster, std::pair<int, int> pair, int signal) {
  if (signal == SIGSTOP) {
    cluster.thaw(pair.first);
    cluster.thaw(pair.second);
  } else {
    cluster.start(pair.first);
    cluster.start(pair.second);
  }
}

std::vector<int> leader_first(const Cluster& cluster, int leader) {
  std::vector<int> nodes = cluster.all_but(leader);
  nodes.insert(nodes.begin(), leader);
  return nodes;
}

// Returns all pairs of `nodes`, starting with the pairs that contain the first node.
std::vector<std::pair<int, int>> pairs_of(const std::vector<int>& nodes) {
  std::vector<std::pair<int, int>> pairs;
  for (std::size_t first = 0; first < nodes.size(); ++first) {
    for (std::size_t second = first + 1; second < nodes.size(); ++second) {
      pairs.emplace_back(nodes[first], nodes[second]);
    }
  }
  return pairs;
}

std::uint64_t term_of(Cluster& cluster) {
  std::uint64_t term = 0;
  EXPECT_TRUE(wait_until([&] {
    term = cluster.status(cluster.wait_for_leader()).value_or(v1::GetStatusResponse()).term();
    return term != 0;
  }));
  return term;
}

// Stops the workload and checks that every node has each acknowledged message exactly once, in the same
// order.
void finish_and_verify(Cluster& cluster, SendWorkload& workload) {
  workload.finish();
  cluster.wait_for_leader();
  EXPECT_THAT(workload.errors(), IsEmpty());
  ASSERT_GT(workload.acknowledged().size(), 0U);
  for (const int node : cluster.ids()) {
    EXPECT_EQ(inbox_of(cluster, {node}, workload.recipient_token()), workload.acknowledged())
        << "node " << node;
  }
  fmt::print("{} messages acknowledged; longest gap {} ms\n", workload.acknowledged().size(),
             workload.longest_gap().count());
  EXPECT_LT(workload.longest_gap(), kMaxGap);
}

// Checks that a read at each node of `pair`, which has just recovered, sees all acknowledged messages. This
// must hold even if that node was the leader before it failed.
void expect_up_to_date(const Cluster& cluster, std::pair<int, int> pair, const SendWorkload& workload) {
  for (const int node : {pair.first, pair.second}) {
    const std::uint64_t acknowledged = workload.count();
    EXPECT_GE(inbox_of(cluster, {node}, workload.recipient_token()).size(), acknowledged) << "node " << node;
  }
}

// Returns a client for a test. `signal` is the signal with which that test makes nodes fail. A request to a
// frozen node blocks the client for a whole attempt timeout. With SIGSTOP the test freezes nodes forty times,
// so the client uses a shorter timeout and skips an unresponsive node for longer.
// SurvivesFreezeOfLeaderAndFollower measures the wait with the default settings.
std::unique_ptr<client::Client> client_for(const Cluster& cluster, int signal) {
  client::ClientOptions options = cluster.client_options();
  if (signal == SIGSTOP) {
    options.attempt_timeout = milliseconds(500);
    options.skip_times.initial = milliseconds(3'000);
  }
  return std::make_unique<client::Client>(std::move(options));
}

class EveryPairOfFive : public ::testing::TestWithParam<int> {};

TEST_P(EveryPairOfFive, FailsAndRecoversTwiceWithoutLosingMessages) {
  const int signal = GetParam();
  Cluster cluster(5);
  const std::uint64_t term = term_of(cluster);
  SendWorkload workload(client_for(cluster, signal), client_for(cluster, signal), "ann", "bob");
  workload.wait_for_more(10);
  // The first pair includes the leader.
  for (const auto& pair : pairs_of(leader_first(cluster, cluster.wait_for_leader()))) {
    SCOPED_TRACE(fmt::format("nodes {} and {}", pair.first, pair.second));
    for (const bool is_first_time : {true, false}) {
      fail_pair(cluster, pair, signal);
      workload.wait_for_more(10);
      recover_pair(cluster, pair, signal);
      workload.wait_for_more(10);
      // Each pair fails twice. Wait for the pair to catch up after its first recovery, but not after its
      // second. The next pair then fails while this pair may still be behind.
      if (is_first_time) {
        expect_up_to_date(cluster, pair, workload);
      }
    }
  }
  finish_and_verify(cluster, workload);
  EXPECT_GT(term_of(cluster), term) << "the leader was among the failed nodes";
}

std::string name_of(const ::testing::TestParamInfo<int>& signal) {
  return signal.param == SIGKILL ? "BySIGKILL" : signal.param == SIGSTOP ? "BySIGSTOP" : "BySIGTERM";
}

INSTANTIATE_TEST_SUITE_P(Long, EveryPairOfFive, ::testing::Values(SIGKILL, SIGSTOP, SIGTERM), name_of);

TEST(FaultToleranceSuite, SurvivesRepeatedKillsOfLeaderAndFollower) {
  Cluster cluster(5);
  SendWorkload workload(cluster, "ann", "bob");
  for (int round = 0; round < 5; ++round) {
    const int leader = cluster.wait_for_leader();
    const std::pair pair{leader, cluster.any_follower(leader)};
    fail_pair(cluster, pair, SIGKILL);
    workload.wait_for_more(10);
    recover_pair(cluster, pair, SIGKILL);
    workload.wait_for_more(10);
  }
  finish_and_verify(cluster, workload);
}

TEST(LongFaultToleranceSuite, SurvivesFreezeOfLeaderAndFollower) {
  Cluster cluster(5);
  SendWorkload workload(cluster, "ann", "bob");
  for (int round = 0; round < 2; ++round) {
    const int leader = cluster.wait_for_leader();
    const std::pair pair{leader, cluster.any_follower(leader)};
    fail_pair(cluster, pair, SIGSTOP);
    workload.wait_for_more(10);
    recover_pair(cluster, pair, SIGSTOP);
    workload.wait_for_more(10);
  }
  finish_and_verify(cluster, workload);
}

// Restarts the nodes one after another, as an upgrade does, while clients send messages.
TEST(FaultToleranceSuite, RollingRestartUnderLoadLosesNothing) {
  constexpr int kWorkloads = 6;
  Cluster cluster(5);
  const int leader = cluster.wait_for_leader();
  std::vector<std::unique_ptr<SendWorkload>> workloads;
  for (int i = 1; i <= kWorkloads; ++i) {
    workloads.push_back(
        std::make_unique<SendWorkload>(cluster, fmt::format("ann.{}", i), fmt::format("bob.{}", i)));
  }
  const auto wait_for_all = [&] {
    for (const auto& workload : workloads) {
      workload->wait_for_more(10);
    }
  };
  wait_for_all();
  milliseconds longest_stop{0};
  for (const int node : leader_first(cluster, leader)) {
    SCOPED_TRACE(fmt::format("node {}", node));
    const auto began = steady_clock::now();
    cluster.stop(node, SIGTERM);  // Also expects exit code 0.
    longest_stop =
        std::max(longest_stop, std::chrono::duration_cast<milliseconds>(steady_clock::now() - began));
    wait_for_all();
    cluster.start(node);
    cluster.wait_for_leader();
    wait_for_all();
  }
  for (const auto& workload : workloads) {
    finish_and_verify(cluster, *workload);
  }
  fmt::print("a node took {} ms to stop at most\n", longest_stop.count());
}

// Expects the node to refuse a write with NO_LEADER. The client makes one attempt with long timeouts, so the
// error comes from the node and not from the client library.
void expect_write_refused(const Cluster& cluster, int node, const std::string& bob) {
  auto options = cluster.client_options({node});
  options.token = bob;
  options.attempt_timeout = options.timeout;
  options.connect_timeout = options.timeout;
  options.keepalive_interval = options.timeout;
  client::Client one_shot_client(std::move(options));
  v1::SendMessageRequest request;
  request.set_recipient("bob");
  request.set_body("while three are dead");
  std::stop_source first;
  const auto began = steady_clock::now();
  const auto outcome = one_shot_client.send_message(
      request, {.timeout = {}, .stop = first.get_token(), .on_retry = [&](const client::RetryInfo&) {
                  first.request_stop();
                }});
  ASSERT_TRUE(std::holds_alternative<client::Refused>(outcome));
  EXPECT_EQ(std::get<client::Refused>(outcome).error.reason, "NO_LEADER");
  // The node must refuse the write well before the call's one-minute deadline.
  EXPECT_LT(steady_clock::now() - began, std::chrono::seconds(45));
}

// Expects a node without a majority to refuse writes and linearizable reads, but to answer stale reads and
// report how old the returned data is.
void expect_stale_reads_only(const Cluster& cluster, int node, const std::string& bob) {
  SCOPED_TRACE(fmt::format("node {}", node));
  expect_write_refused(cluster, node, bob);
  const auto node_client = cluster.client({node});
  node_client->set_token(bob);
  v1::ListMessagesRequest list;
  const auto linearizable = node_client->list_messages(list, {.timeout = std::chrono::seconds(3)});
  ASSERT_FALSE(linearizable.has_value());
  list.set_stale(true);
  const auto stale = node_client->list_messages(list);
  ASSERT_TRUE(stale.has_value()) << stale.error().message;
  ASSERT_EQ(stale->messages_size(), 1);
  EXPECT_EQ(stale->messages(0).body(), "before");
  ASSERT_TRUE(stale->as_of().has_age_ms());
  const auto age_ms = stale->as_of().age_ms();
  EXPECT_TRUE(wait_until([&] {
    const auto later = node_client->list_messages(list);
    return later && later->as_of().age_ms() > age_ms;
  })) << "a stale answer gets older";
}

// Expects writes and linearizable reads to work through each of `nodes`. Also expects that the writes which
// were refused earlier, in expect_stale_reads_only(), had no effect.
void expect_service_restored(const Cluster& cluster, const std::vector<int>& nodes, const std::string& bob) {
  std::vector<std::string> sent = {"before"};
  for (const int node : nodes) {
    const auto node_client = cluster.client({node});
    node_client->set_token(bob);
    sent.push_back(fmt::format("after, through node {}", node));
    EXPECT_NE(send_text(*node_client, "bob", sent.back()), 0U) << "node " << node;
  }
  for (const int node : nodes) {
    std::vector<std::string> bodies;
    for (const MessageRecord& message : inbox_of(cluster, {node}, bob)) {
      bodies.push_back(message.body);
    }
    EXPECT_THAT(bodies, ElementsAreArray(sent)) << "node " << node;
  }
}

class ThreeOfFiveDead : public ::testing::TestWithParam<bool> {};

TEST_P(ThreeOfFiveDead, ServesOnlyStaleReadsUntilThirdNodeReturns) {
  const bool with_leader = GetParam();
  Cluster cluster(5);
  const auto any_node = cluster.client();
  const int leader = cluster.wait_for_leader();
  const std::string bob = sign_up(*any_node, "bob");
  any_node->set_token(bob);
  const std::uint64_t before = send_text(*any_node, "bob", "before");
  ASSERT_NE(before, 0U);
  cluster.wait_until_applied(cluster.ids(), before);

  std::vector<int> dead = cluster.all_but(leader);
  dead.resize(with_leader ? 2 : 3);
  if (with_leader) {
    dead.push_back(leader);
  }
  cluster.stop(dead, SIGKILL);
  std::vector<int> survivors = cluster.ids();
  std::erase_if(survivors, [&](int node) { return std::ranges::find(dead, node) != dead.end(); });
  // Wait until all survivors report that they cannot write, so that the test's writes are refused. Otherwise
  // a survivor could forward a write to a node that still considers itself the leader, and the write's
  // outcome could be unknown.
  ASSERT_TRUE(wait_until([&] {
    return std::ranges::all_of(survivors, [&](int node) {
      const auto status = cluster.status(node);
      return status && !status->writable();
    });
  }));
  for (const int node : survivors) {
    expect_stale_reads_only(cluster, node, bob);
  }
  cluster.start(dead.front());
  survivors.push_back(dead.front());
  expect_service_restored(cluster, survivors, bob);
}

INSTANTIATE_TEST_SUITE_P(TheLeaderAmongThem, ThreeOfFiveDead, ::testing::Values(true));
INSTANTIATE_TEST_SUITE_P(LongLeaderSurvives, ThreeOfFiveDead, ::testing::Values(false));

}  // namespace
}  // namespace parley::testing
