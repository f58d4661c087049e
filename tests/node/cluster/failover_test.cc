// Kills nodes, partitions them, and stalls or fills their disks, often under load. No acknowledged write may
// be lost or duplicated, and all nodes must show the same order. Ids such as J1 refer to tests/scenarios.md.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

#include "tests/node/support/failing_vfs.h"
#include "tests/node/support/stalling_disk.h"
#include "tests/node/support/test_cluster.h"
#include "tests/node/support/watch_collector.h"
#include "tests/node/support/write_load.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<Replica*> replicas(TestCluster& cluster) {
  std::vector<Replica*> nodes;
  for (std::uint32_t id = 1; id <= cluster.size(); ++id) {
    nodes.push_back(&cluster.node(id));
  }
  return nodes;
}

// Returns a description of each way in which `inbox` contradicts the clients' histories. No message may
// appear twice, and each client's acknowledged messages must all appear, in the order in which they were
// sent.
std::vector<std::string> find_violations(const std::vector<std::string>& inbox,
                                         const std::vector<ClientHistory>& histories) {
  std::vector<std::string> violations;
  std::map<std::string, std::size_t> index_of;
  for (std::size_t i = 0; i < inbox.size(); ++i) {
    if (!index_of.emplace(inbox[i], i).second) {
      violations.push_back(inbox[i] + " is there twice");
    }
  }
  for (const ClientHistory& history : histories) {
    std::size_t before = 0;
    for (const std::string& body : history.acknowledged) {
      const auto found = index_of.find(body);
      if (found == index_of.end()) {
        violations.push_back(body + " was acknowledged and is lost");
        continue;
      }
      if (found->second < before) {
        violations.push_back(body + " is out of order");
      }
      before = found->second;
    }
  }
  return violations;
}

void expect_exactly_once(TestCluster& cluster, const WriteLoad& load, const TestUser& user) {
  const std::vector<std::string> inbox = cluster.inbox(1, ReadMode::linearizable, user);
  EXPECT_THAT(find_violations(inbox, load.histories()), IsEmpty());
  for (std::uint32_t id = 2; id <= cluster.size(); ++id) {
    EXPECT_EQ(cluster.inbox(id, ReadMode::linearizable, user), inbox)
        << "node " << id << " shows a different history";
  }
}

std::uint64_t count_messages(chat::Reader& reader, chat::AccountId account) {
  std::uint64_t count = 0;
  std::string token;
  do {
    auto page = reader.messages(account, {.page = {.page_size = 500, .page_token = token}});
    if (!page) {
      return 0;
    }
    count += page->items.size();
    token = page->next_page_token;
  } while (!token.empty());
  return count;
}

void wait_for_more_writes(const WriteLoad& load, std::uint64_t more) {
  const std::uint64_t from = load.acknowledged();
  EXPECT_TRUE(wait_until([&] { return load.acknowledged() >= from + more; }))
      << "the cluster takes no writes";
}

// Returns a FailingVfs for the state file of each node, by node id.
std::map<std::uint32_t, std::unique_ptr<FailingVfs>> make_state_disks(std::uint32_t nodes) {
  std::map<std::uint32_t, std::unique_ptr<FailingVfs>> disks;
  for (std::uint32_t id = 1; id <= nodes; ++id) {
    disks[id] = std::make_unique<FailingVfs>("state-disk-" + std::to_string(id));
  }
  return disks;
}

// Starts all nodes, creates a user, and waits until every node has applied that write.
TestUser start_with_user(TestCluster& cluster) {
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  const TestUser anna = cluster.make_user(1, "anna");
  cluster.wait_until_caught_up();
  return anna;
}

// Restores the production timeout, for tests that expect requests to be refused for lack of a leader.
void use_default_no_leader_timeout(ReplicaOptions& options) {
  options.limits.no_leader_timeout = ReplicaLimits().no_leader_timeout;
}

// The next two functions kill and start nodes, and make sure that `load` uses only running nodes.
void kill(TestCluster& cluster, WriteLoad& load, const std::vector<std::uint32_t>& ids) {
  for (const std::uint32_t id : ids) {
    load.set_node(id - 1, nullptr);
  }
  for (const std::uint32_t id : ids) {
    cluster.kill(id);
  }
}
void start(TestCluster& cluster, WriteLoad& load, const std::vector<std::uint32_t>& ids) {
  for (const std::uint32_t id : ids) {
    cluster.start(id);
    load.set_node(id - 1, &cluster.node(id));
  }
}

TEST(Failover, KillingLeaderUnderLoadLosesAndDuplicatesNothing) {
  TestCluster cluster(3);
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 6);
  for (int round = 0; round < 4; ++round) {
    wait_for_more_writes(load, 200);
    const std::uint32_t leader = cluster.wait_for_leader();
    kill(cluster, load, {leader});
    wait_for_more_writes(load, 200);
    start(cluster, load, {leader});
  }
  wait_for_more_writes(load, 200);
  load.stop();
  cluster.wait_until_caught_up();
  expect_exactly_once(cluster, load, anna);
}

TEST(Failover, SurvivesLossOfTwoOfFiveNodes) {
  TestCluster cluster(5);
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 6);
  wait_for_more_writes(load, 100);
  const std::uint32_t leader = cluster.wait_for_leader();
  const std::uint32_t other = leader % 5 + 1;
  kill(cluster, load, {leader, other});
  wait_for_more_writes(load, 100);
  start(cluster, load, {leader, other});
  wait_for_more_writes(load, 100);
  load.stop();
  cluster.wait_until_caught_up();
  expect_exactly_once(cluster, load, anna);
}

TEST(Failover, KillingAllNodesAtOnceLosesNoWrite) {
  TestCluster cluster(3);
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 4);
  wait_for_more_writes(load, 300);
  kill(cluster, load, {1, 2, 3});
  start(cluster, load, {1, 2, 3});
  wait_for_more_writes(load, 100);
  load.stop();
  expect_exactly_once(cluster, load, anna);
}

TEST(Failover, IsolatedLeaderAcknowledgesNothingAndRetryAppliesOnce) {
  TestCluster cluster(3, use_default_no_leader_timeout);
  const TestUser anna = start_with_user(cluster);
  const auto isolated_write = cluster.message(anna, anna, "into the void");
  std::uint32_t leader = 0;
  WriteResult result = std::unexpected(base::Error{});
  // Sometimes the isolated leader steps down before the write arrives, and refuses it. The write then has no
  // effect, and the test tries again.
  ASSERT_TRUE(wait_until([&] {
    cluster.network().heal();
    leader = cluster.wait_for_leader();
    EXPECT_TRUE(wait_until([&] { return cluster.node(leader).status().as_of.age_ms.has_value(); }));
    cluster.network().isolate(base::NodeId(leader));
    result = cluster.write(leader, isolated_write, std::chrono::seconds(3));
    return result || result.error().outcome == base::Outcome::unknown;
  }));
  ASSERT_FALSE(result);
  const auto linearizable =
      cluster.read(leader, ReadMode::linearizable, [](chat::Reader&) {}, std::chrono::seconds(3));
  EXPECT_FALSE(linearizable) << "an isolated node cannot know the latest state";
  const auto stale = cluster.read(leader, ReadMode::stale, [](chat::Reader&) {});
  ASSERT_TRUE(stale);
  EXPECT_GE(stale->age_ms.value_or(0), 2000U);
  // The majority still accepts writes.
  const std::uint32_t other = cluster.other_than(leader);
  const auto meanwhile = cluster.write_with_retries(other, cluster.message(anna, anna, "meanwhile"));
  EXPECT_TRUE(meanwhile && meanwhile->verdict == chat::Verdict::done);
  cluster.network().heal();
  const auto again = cluster.write_with_retries(leader, isolated_write);
  EXPECT_TRUE(again && again->verdict == chat::Verdict::done);
  cluster.wait_until_caught_up();
  EXPECT_THAT(cluster.inbox(leader, ReadMode::linearizable, anna), ElementsAre("meanwhile", "into the void"));
}

TEST(Failover, TwoOfThreeDeadStaleReadsWorkAndWritesAreRefused) {
  TestCluster cluster(3, [](ReplicaOptions& options) {
    if (options.id == base::NodeId(1)) {
      use_default_no_leader_timeout(options);
    }
  });
  const TestUser anna = start_with_user(cluster);
  ASSERT_TRUE(cluster.write_with_retries(1, cluster.message(anna, anna, "note")));
  cluster.wait_until_caught_up();
  cluster.kill(2);
  cluster.kill(3);
  EXPECT_TRUE(wait_until([&] { return !cluster.node(1).status().writable; }));
  EXPECT_THAT(cluster.inbox(1, ReadMode::stale, anna), ElementsAre("note"));
  // Wait until the leader has stepped down. Before that, it accepts writes, and their outcome is unknown.
  EXPECT_TRUE(wait_until([&] {
    return cluster.node(1).status().trouble == "no leader: a majority of the nodes cannot be reached";
  }));
  const auto refused = cluster.write(1, cluster.message(anna, anna, "lost?"));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::unavailable);
  EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
  const auto read = cluster.read(1, ReadMode::linearizable, [](chat::Reader&) {});
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, base::Code::unavailable);
  cluster.start(2);
  EXPECT_TRUE(cluster.write_with_retries(1, cluster.message(anna, anna, "back")));
  EXPECT_THAT(cluster.inbox(2, ReadMode::linearizable, anna), ElementsAre("note", "back"));
}

// Returns whether the peers reject wiped node `id`, because its earlier incarnation is still a member.
bool is_rejected_as_duplicate_id(TestCluster& cluster, std::uint32_t id) {
  return cluster.node(id).status().trouble.contains(fmt::format("already has a node {}", id));
}

// Returns whether node `id` reports itself as a healthy voter.
bool is_healthy_voter(TestCluster& cluster, std::uint32_t id) {
  return std::ranges::any_of(cluster.node(id).status().nodes, [&](const MemberStatus& node) {
    return node.id.value() == id && node.is_voter && node.healthy;
  });
}

// Scenario J1 of tests/scenarios.md. Message X is stored on the leader and on one follower, while the other
// follower lags. The leader is killed, and the follower that stored X is wiped and restarted with the same
// options. The wiped node must not vote in place of its old incarnation, because the lagging node could then
// be elected without X. The wiped node joins as a new member once the old leader is back.
TEST(Failover, J1AWipedNodeDoesNotVoteAndNothingIsLost) {
  TestCluster cluster(3);
  const TestUser anna = start_with_user(cluster);
  const std::uint32_t leader = cluster.wait_for_leader();
  const std::uint32_t wiped = leader % 3 + 1;
  const std::uint32_t lagging = 6 - leader - wiped;
  cluster.network().isolate(base::NodeId(lagging));
  ASSERT_TRUE(cluster.write(leader, cluster.message(anna, anna, "X")));
  cluster.kill(wiped);
  cluster.kill(leader);
  cluster.wipe(wiped);
  cluster.network().heal();
  cluster.start(wiped);
  EXPECT_TRUE(wait_until([&] { return is_rejected_as_duplicate_id(cluster, wiped); }))
      << cluster.node(wiped).status().trouble;
  EXPECT_FALSE(cluster.node(lagging).status().is_leader) << "elected by a node that has forgotten X";
  cluster.start(leader);
  EXPECT_TRUE(cluster.write_with_retries(lagging, cluster.message(anna, anna, "Y")));
  EXPECT_THAT(cluster.inbox(lagging, ReadMode::linearizable, anna), ElementsAre("X", "Y"));
  EXPECT_TRUE(wait_until([&] { return is_healthy_voter(cluster, wiped); }));
  EXPECT_THAT(cluster.inbox(wiped, ReadMode::linearizable, anna), ElementsAre("X", "Y"));
}

TEST(Failover, J1NodeRejoinsAfterLosingOnlyItsLog) {
  TestCluster cluster(3);
  const TestUser anna = start_with_user(cluster);
  ASSERT_TRUE(cluster.write(1, cluster.message(anna, anna, "X")));
  cluster.wait_until_caught_up();
  cluster.stop(3);
  cluster.wipe_log(3);
  cluster.start(3);
  EXPECT_TRUE(cluster.write_with_retries(1, cluster.message(anna, anna, "Y")));
  EXPECT_TRUE(wait_until([&] { return is_healthy_voter(cluster, 3); }));
  EXPECT_THAT(cluster.inbox(3, ReadMode::linearizable, anna), ElementsAre("X", "Y"));
}

// Scenario J1 of tests/scenarios.md. Node 1 bootstraps the cluster and is wiped after node 2 has stored entry
// 1, but before node 3 has. Node 3 still reports an empty log, yet node 1 must not bootstrap a second
// cluster.
TEST(Failover, J1WipedBootstrapNodeDoesNotBootstrapSecondCluster) {
  StallingDisk slow;
  TestCluster cluster(3);
  cluster.set_disk(3, slow);
  cluster.start(2);
  cluster.start(3);
  slow.set_stalled(true);
  cluster.start(1);
  ASSERT_TRUE(wait_until([&] { return !cluster.node(2).status().cluster_id.is_none(); }));
  const base::ClusterId cluster_id = cluster.node(2).status().cluster_id;
  EXPECT_TRUE(cluster.node(3).status().cluster_id.is_none());
  cluster.kill(1);
  cluster.wipe(1);
  cluster.start(1);
  EXPECT_TRUE(wait_until([&] { return is_rejected_as_duplicate_id(cluster, 1); }))
      << cluster.node(1).status().trouble;
  slow.set_stalled(false);
  const std::uint32_t leader = cluster.wait_for_leader();
  EXPECT_NE(leader, 1U);
  const TestUser anna = cluster.make_user(2, "anna");
  EXPECT_TRUE(cluster.write_with_retries(3, cluster.message(anna, anna, "X")));
  EXPECT_THAT(cluster.inbox(2, ReadMode::linearizable, anna), ElementsAre("X"));
  EXPECT_EQ(cluster.node(3).status().cluster_id, cluster_id);
  EXPECT_TRUE(wait_until([&] { return is_healthy_voter(cluster, 1); }));
  EXPECT_EQ(cluster.node(1).status().cluster_id, cluster_id);
}

TEST(Failover, J1BootstrapWaitsForMissingNodeAndReportsIt) {
  TestCluster cluster(3);
  cluster.start(1);
  cluster.start(2);
  EXPECT_TRUE(wait_until([&] {
    return cluster.node(1).status().trouble == "the cluster is not bootstrapped yet: waiting for node 3" &&
           cluster.node(2).status().trouble == "the cluster is not bootstrapped yet: waiting for node 3";
  }));
  cluster.start(3);
  static_cast<void>(cluster.wait_for_leader());
}

TEST(Failover, J1DifferentClusterListsPreventBootstrapAndAreReported) {
  TestCluster cluster(2);
  auto other = cluster.list();
  other[0].peer_address = "elsewhere:1";
  other[1].peer_address = cluster.address(2);
  cluster.set_cluster_list(1, other);
  cluster.start_all();
  EXPECT_TRUE(wait_until([&] { return cluster.node(1).status().trouble.contains("lists differ"); }))
      << cluster.node(1).status().trouble;
}

TEST(Failover, J20ClusterReconnectsAfterAllAddressesChange) {
  TestCluster cluster(3);
  const TestUser anna = start_with_user(cluster);
  ASSERT_TRUE(cluster.write(1, cluster.message(anna, anna, "old address")));
  for (std::uint32_t id = 1; id <= 3; ++id) {
    cluster.stop(id);
  }
  cluster.change_all_addresses();
  cluster.start_all();
  EXPECT_TRUE(cluster.write_with_retries(2, cluster.message(anna, anna, "new address")));
  EXPECT_THAT(cluster.inbox(3, ReadMode::linearizable, anna), ElementsAre("old address", "new address"));
  EXPECT_TRUE(wait_until([&] {
    for (const MemberStatus& peer : cluster.node(1).status().nodes) {
      if (peer.peer_address != cluster.address(peer.id.value())) {
        return false;
      }
    }
    return true;
  }));
}

// Scenario J4 of tests/scenarios.md. A session is checked at every node immediately after its login, and
// again after its logout.
TEST(Failover, J4LogoutAtOneNodeTakesEffectAtAllNodes) {
  TestCluster cluster(3);
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  cluster.wait_until_caught_up();
  for (int round = 0; round < 20; ++round) {
    const TestUser user = cluster.make_user(1, "user" + std::to_string(round));
    for (std::uint32_t at = 1; at <= 3; ++at) {
      bool is_known = false;
      ASSERT_TRUE(cluster.read(at, ReadMode::linearizable, [&](chat::Reader& reader) {
        is_known = reader.session(user.session)->has_value();
      }));
      EXPECT_TRUE(is_known) << "a token right after log-in, at node " << at;
    }
    ASSERT_TRUE(cluster.write(
        2, chat::LogOut{.request = cluster.new_request(), .principal = {user.account, user.session}}));
    for (std::uint32_t at = 1; at <= 3; ++at) {
      bool is_known = true;
      ASSERT_TRUE(cluster.read(at, ReadMode::linearizable, [&](chat::Reader& reader) {
        is_known = reader.session(user.session)->has_value();
      }));
      EXPECT_FALSE(is_known) << "node " << at;
    }
    const auto sent = cluster.write(3, cluster.message(user, user, "too late"));
    ASSERT_TRUE(sent);
    EXPECT_EQ(sent->verdict, chat::Verdict::session_ended);
  }
}

// Scenario J16 of tests/scenarios.md. The leader's wall clock jumps a year ahead, and later two days back.
// Clients with correct clocks can still write, their session does not expire, and a request id dated next
// year is still refused.
TEST(Failover, J16JumpOfLeadersClockDoesNotAffectClients) {
  constexpr std::int64_t kDay_ms = 24LL * 3600 * 1000;
  std::map<std::uint32_t, std::atomic<std::int64_t>> offsets_ms;
  std::map<std::uint32_t, std::atomic<int>> clock_reads;  // How often each node has read its wall clock.
  for (std::uint32_t id = 1; id <= 3; ++id) {
    offsets_ms[id] = 0;
    clock_reads[id] = 0;
  }
  TestCluster cluster(3, [&](ReplicaOptions& options) {
    options.wall_clock = [&, id = options.id.value()] {
      const std::int64_t time_ms = unix_ms() + offsets_ms.at(id);
      ++clock_reads.at(id);
      return time_ms;
    };
  });
  cluster.start_all();
  const TestUser anna = cluster.make_user(cluster.wait_for_leader(), "anna");
  std::vector<std::string> sent;
  for (const std::int64_t jump_ms : {365 * kDay_ms, -2 * kDay_ms}) {
    const std::uint32_t leader = cluster.wait_for_leader();
    offsets_ms.at(leader) = jump_ms;
    const int before = clock_reads.at(leader);
    ASSERT_TRUE(wait_until([&] { return clock_reads.at(leader) > before + 2; }));
    for (int i = 0; i < 20; ++i) {
      sent.push_back(std::to_string(jump_ms) + "/" + std::to_string(i));
      const auto result = cluster.write_with_retries(leader, cluster.message(anna, anna, sent.back()));
      ASSERT_TRUE(result);
      EXPECT_EQ(result->verdict, chat::Verdict::done) << sent.back();
      EXPECT_LT(std::abs(result->message.sent_at_unix_ms - unix_ms()), kDay_ms)
          << "only one of three clocks is wrong";
    }
    chat::SendMessage ahead = cluster.message(anna, anna, "of next year");
    ahead.request.id = base::make_request_id(unix_ms() + 365 * kDay_ms, {1, 2, 3});
    const auto refused = cluster.write_with_retries(leader, ahead);
    ASSERT_TRUE(refused);
    EXPECT_EQ(refused->verdict, chat::Verdict::request_id_ahead);
    offsets_ms.at(leader) = 0;
  }
  EXPECT_EQ(cluster.inbox(1, ReadMode::linearizable, anna), sent);
}

// Scenarios J19 and J3 of tests/scenarios.md. The disk of the leader's state fills up. Another node takes
// over, no write is lost, and the full node still serves stale reads.
TEST(Failover, J19LeaderWithFullStateDiskStepsDownAndServesStaleReads) {
  const auto disks = make_state_disks(3);
  TestCluster cluster(
      3, [&](ReplicaOptions& options) { options.sqlite_vfs = disks.at(options.id.value())->name(); });
  const TestUser anna = start_with_user(cluster);
  std::map<std::uint32_t, std::shared_ptr<WatchCollector>> sinks;
  std::vector<std::unique_ptr<Subscription>> watches;
  for (std::uint32_t id = 1; id <= 3; ++id) {
    sinks[id] = std::make_shared<WatchCollector>();
    watches.push_back(cluster.node(id).watch(make_watch_start(anna), sinks[id]));
    ASSERT_TRUE(wait_until([&] { return sinks[id]->heartbeats() > 0; }));
  }
  WriteLoad load(replicas(cluster), anna, 4);
  wait_for_more_writes(load, 100);
  const std::uint32_t full = cluster.wait_for_leader();
  disks.at(full)->set_full(true);
  EXPECT_TRUE(wait_until([&] {
    const NodeStatus status = cluster.node(full).status();
    return !status.is_leader && status.trouble.contains("cannot apply");
  })) << cluster.node(full).status().trouble;
  wait_for_more_writes(load, 200);
  EXPECT_FALSE(cluster.node(full).status().is_leader);
  EXPECT_TRUE(cluster.read(full, ReadMode::stale, [](chat::Reader&) {}));
  const auto linearizable = cluster.read(full, ReadMode::linearizable, [](chat::Reader&) {});
  ASSERT_FALSE(linearizable);
  EXPECT_EQ(linearizable.error().code, base::Code::unavailable);
  // The node whose disk is full still forwards writes.
  const auto forwarded = cluster.write(full, cluster.message(anna, anna, "through the full node"));
  EXPECT_TRUE(forwarded && forwarded->verdict == chat::Verdict::done);
  disks.at(full)->set_full(false);
  EXPECT_TRUE(wait_until([&] { return cluster.node(full).status().trouble.empty(); }))
      << cluster.node(full).status().trouble;
  load.stop();
  cluster.wait_until_caught_up();
  expect_exactly_once(cluster, load, anna);
  // Every watch must have received each event exactly once, including the watch on the full node.
  const std::vector<std::string> inbox = cluster.inbox(1, ReadMode::linearizable, anna);
  for (const auto& [id, sink] : sinks) {
    EXPECT_TRUE(wait_until([&] { return sink->count() >= inbox.size(); })) << "node " << id;
    EXPECT_EQ(sink->bodies(), inbox) << "node " << id;
  }
}

// Proves that find_violations() detects duplicated, lost and reordered messages.
TEST(Failover, CheckerDetectsDuplicatedLostAndReorderedMessages) {
  TestCluster cluster(1);
  const TestUser anna = start_with_user(cluster);
  const std::vector<ClientHistory> histories = {{.acknowledged = {"0:0", "0:1"}}};
  ASSERT_TRUE(cluster.write(1, cluster.message(anna, anna, "0:0")));
  const auto second = cluster.message(anna, anna, "0:1");
  // Retries with the same request id have no further effect.
  for (int retry = 0; retry < 3; ++retry) {
    ASSERT_TRUE(cluster.write(1, second));
  }
  EXPECT_THAT(find_violations(cluster.inbox(1, ReadMode::linearizable, anna), histories), IsEmpty());
  // A retry with a new request id stores the message twice, which shows that the check above can fail.
  auto with_new_id = second;
  with_new_id.request = cluster.new_request();
  ASSERT_TRUE(cluster.write(1, with_new_id));
  EXPECT_THAT(find_violations(cluster.inbox(1, ReadMode::linearizable, anna), histories),
              ElementsAre("0:1 is there twice"));
  EXPECT_THAT(find_violations({"0:1"}, histories), ElementsAre("0:0 was acknowledged and is lost"));
  EXPECT_THAT(find_violations({"0:1", "0:0"}, histories), ElementsAre("0:1 is out of order"));
}

// Sends read requests to all nodes for the duration `time`, while other clients write. If `with_kills` is
// set, the function also kills and restarts the leader repeatedly. Returns the number of reads that saw fewer
// messages than had been acknowledged before the read began. Fails the test if no read succeeds.
std::uint64_t count_outdated_reads(TestCluster& cluster, ReadMode mode, std::chrono::milliseconds time,
                                   bool with_kills) {
  const TestUser anna = cluster.make_user(cluster.wait_for_leader(), "anna");
  WriteLoad load(replicas(cluster), anna, 2);
  wait_for_more_writes(load, 20);
  std::atomic<std::uint64_t> outdated{0};
  std::atomic<bool> has_read_succeeded{false};
  std::atomic<bool> is_over{false};
  std::mutex nodes_mutex;  // Held while a read is submitted to a node or a node is replaced.
  std::vector<Replica*> nodes = replicas(cluster);
  const auto read_loop = [&] {
    for (std::size_t round = 0; !is_over; ++round) {
      const std::uint64_t before = load.acknowledged();
      auto promise = std::make_shared<std::promise<std::optional<std::uint64_t>>>();
      auto future = promise->get_future();
      {
        const std::scoped_lock lock(nodes_mutex);
        Replica* node = nodes[round % nodes.size()];
        if (node == nullptr) {
          continue;
        }
        node->read(
            mode, std::chrono::steady_clock::now() + std::chrono::seconds(5),
            [promise, account = anna.account](base::Result<chat::Reader*> reader, const AsOf&) {
              promise->set_value(reader ? std::optional(count_messages(**reader, account)) : std::nullopt);
            });
      }
      if (const auto seen = future.get()) {
        has_read_succeeded = true;
        outdated += *seen < before ? 1U : 0U;
      }
    }
  };
  {
    const std::vector<std::jthread> readers = [&] {
      std::vector<std::jthread> threads;
      for (int i = 0; i < 2; ++i) {
        threads.emplace_back(read_loop);
      }
      return threads;
    }();
    // In stale mode the test must observe at least one read that returns outdated data. If there has been
    // none by `end`, keep running for up to 30 s more, because the reader threads may get little CPU time on
    // a busy machine.
    const auto end = std::chrono::steady_clock::now() + time;
    const auto last = end + std::chrono::seconds(mode == ReadMode::stale ? 30 : 0);
    for (auto now = std::chrono::steady_clock::now(); now < end || (outdated == 0 && now < last);
         now = std::chrono::steady_clock::now()) {
      wait_for_more_writes(load, 30);
      if (!with_kills) {
        continue;
      }
      const std::uint32_t leader = cluster.wait_for_leader();
      load.set_node(leader - 1, nullptr);
      {
        const std::scoped_lock lock(nodes_mutex);
        nodes[leader - 1] = nullptr;
        cluster.kill(leader);
        cluster.start(leader);
        nodes[leader - 1] = &cluster.node(leader);
      }
      load.set_node(leader - 1, &cluster.node(leader));
    }
    EXPECT_TRUE(wait_until([&] { return has_read_succeeded.load(); })) << "every read failed";
    is_over = true;
  }
  load.stop();
  return outdated;
}

TEST(Failover, LinearizableReadsSeeAcknowledgedWritesWhileLeadersDie) {
  TestCluster cluster(3);
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  EXPECT_EQ(count_outdated_reads(cluster, ReadMode::linearizable, std::chrono::seconds(3), true), 0U);
}

// Proves that the previous test can fail. With stale reads and an isolated node, the check must find outdated
// reads.
TEST(Failover, CheckerDetectsStaleReads) {
  TestCluster cluster(3, use_default_no_leader_timeout);
  cluster.start_all();
  const std::uint32_t leader = cluster.wait_for_leader();
  cluster.wait_until_caught_up();
  cluster.network().isolate(base::NodeId(leader % 3 + 1));
  EXPECT_GT(count_outdated_reads(cluster, ReadMode::stale, std::chrono::milliseconds(500), false), 0U);
}

// Scenario H2 of tests/scenarios.md, and rule 11. The leader blocks in fdatasync. Another node takes over, no
// write is lost, and the old leader becomes healthy again when its disk recovers.
TEST(Failover, H2LeaderWithStalledDiskHandsOver) {
  TestCluster cluster(3);
  cluster.use_stalling_disks();
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 4);
  wait_for_more_writes(load, 100);
  const std::uint32_t stalled = cluster.wait_for_leader();
  cluster.stalling_disk(stalled).set_stalled(true);
  EXPECT_TRUE(wait_until([&] { return !cluster.node(stalled).status().is_leader; }));
  wait_for_more_writes(load, 200);
  EXPECT_TRUE(wait_until([&] { return cluster.node(stalled).status().trouble.contains("disk is stalled"); }))
      << cluster.node(stalled).status().trouble;
  cluster.stalling_disk(stalled).set_stalled(false);
  EXPECT_TRUE(wait_until([&] { return cluster.node(stalled).status().trouble.empty(); }));
  load.stop();
  cluster.wait_until_caught_up();
  expect_exactly_once(cluster, load, anna);
}

// Rule 16. The leader's apply thread blocks in a write to the state file, while its log keeps working.
TEST(Failover, LeaderWithHangingStateFileHandsOver) {
  const auto disks = make_state_disks(3);
  TestCluster cluster(3, [&](ReplicaOptions& options) {
    options.sqlite_vfs = disks.at(options.id.value())->name();
    options.limits.apply.stall_timeout = std::chrono::seconds(4);
  });
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 4);
  wait_for_more_writes(load, 100);
  const std::uint32_t hung = cluster.wait_for_leader();
  disks.at(hung)->set_hanging(true);
  EXPECT_TRUE(wait_until([&] {
    const NodeStatus status = cluster.node(hung).status();
    return !status.is_leader && status.trouble.contains("the state file is taking too long");
  })) << cluster.node(hung).status().trouble;
  for (const ReadMode mode : {ReadMode::stale, ReadMode::linearizable}) {
    const auto read = cluster.read(hung, mode, [](chat::Reader&) {});
    EXPECT_TRUE(!read && is_state_broken(read.error()));
  }
  const auto sink = std::make_shared<WatchCollector>();
  const auto watch = cluster.node(hung).watch(make_watch_start(anna), sink);
  EXPECT_TRUE(wait_until([&] { return sink->end_error().has_value(); })) << "a new watch must fail";
  const auto forwarded = cluster.write(hung, cluster.message(anna, anna, "through the hung node"));
  EXPECT_TRUE(forwarded && forwarded->verdict == chat::Verdict::done);
  disks.at(hung)->set_hanging(false);
  EXPECT_TRUE(wait_until([&] { return cluster.node(hung).status().trouble.empty(); }));
  load.stop();
  cluster.wait_until_caught_up();
  expect_exactly_once(cluster, load, anna);
}

TEST(Failover, SingleServerWithHangingStateFileNamesTheCause) {
  const auto disks = make_state_disks(1);
  TestCluster cluster(1, [&](ReplicaOptions& options) {
    use_default_no_leader_timeout(options);
    options.sqlite_vfs = disks.at(1)->name();
    options.limits.apply.stall_timeout = std::chrono::seconds(4);
  });
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 1);
  disks.at(1)->set_hanging(true);
  EXPECT_TRUE(wait_until([&] {
    const NodeStatus status = cluster.node(1).status();
    return status.is_apply_stalled && !status.is_leader;
  }));
  const auto refused = cluster.write(1, cluster.message(anna, anna, "during the hang"));
  disks.at(1)->set_hanging(false);
  load.stop();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "NO_LEADER");
  EXPECT_TRUE(refused.error().message.contains("the state file is taking too long"))
      << refused.error().message;
}

// Scenario J3 of tests/scenarios.md. The followers commit an entry that the leader's stalled disk has not
// stored. The leader must not apply the entry yet, and must have it after a restart.
TEST(Failover, J3NothingIsAppliedThatIsNotInTheNodesOwnLog) {
  TestCluster cluster(3);
  cluster.use_stalling_disks();
  cluster.start_all();
  const std::uint32_t leader = cluster.wait_for_leader();
  const TestUser anna = cluster.make_user(1, "anna");
  cluster.wait_until_caught_up();
  cluster.stalling_disk(leader).set_stalled(true);
  const std::uint64_t before = cluster.node(leader).status().applied_index;
  const auto sent = cluster.write(leader, cluster.message(anna, anna, "committed by the others"));
  ASSERT_TRUE(sent) << "the new leader answers the request";
  EXPECT_GT(sent->position.value(), before);
  EXPECT_LT(cluster.node(leader).status().applied_index, sent->position.value());
  cluster.stalling_disk(leader).set_stalled(false);
  cluster.kill(leader);
  cluster.start(leader);
  cluster.wait_until_caught_up();
  EXPECT_THAT(cluster.inbox(leader, ReadMode::linearizable, anna), ElementsAre("committed by the others"));
}

// Scenario J2 of tests/scenarios.md. A failed fdatasync is fatal for the node. The acknowledged writes
// survive on the other nodes, and the node catches up after a restart.
TEST(Failover, J2FailedSyncStopsNodeAndLosesNothing) {
  std::atomic<std::uint32_t> failed_node{0};
  TestCluster cluster(3, [&](ReplicaOptions& options) {
    options.on_fatal = [&failed_node, id = options.id](const std::string&) { failed_node = id.value(); };
  });
  cluster.use_stalling_disks();
  const TestUser anna = start_with_user(cluster);
  WriteLoad load(replicas(cluster), anna, 4);
  wait_for_more_writes(load, 100);
  const std::uint32_t leader = cluster.wait_for_leader();
  cluster.stalling_disk(leader).fail_syncs();
  EXPECT_TRUE(wait_until([&] { return failed_node == leader; }));
  kill(cluster, load, {leader});
  wait_for_more_writes(load, 100);
  StallingDisk healthy_disk;
  cluster.set_disk(leader, healthy_disk);
  start(cluster, load, {leader});
  wait_for_more_writes(load, 100);
  load.stop();
  cluster.wait_until_caught_up();
  expect_exactly_once(cluster, load, anna);
  cluster.kill(leader);
}

}  // namespace
}  // namespace parley::node::testing
