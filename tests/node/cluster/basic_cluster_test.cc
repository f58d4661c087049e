// Tests the basic operation of a cluster: it bootstraps, elects a leader, accepts writes at every node, and
// keeps its data across restarts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstdio>

#include "tests/node/support/test_cluster.h"
#include "tests/node/support/write_load.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;

TEST(Cluster, SingleNodeServesWritesAndReads) {
  TestCluster cluster(1);
  cluster.start_all();
  EXPECT_EQ(cluster.wait_for_leader(), 1U);
  const TestUser anna = cluster.make_user(1, "anna");
  EXPECT_TRUE(cluster.write(1, cluster.message(anna, anna, "note")));
  EXPECT_THAT(cluster.inbox(1, ReadMode::linearizable, anna), ElementsAre("note"));
}

TEST(Cluster, EveryNodeServesWritesAndReads) {
  TestCluster cluster(3);
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  cluster.wait_until_caught_up();
  const TestUser anna = cluster.make_user(1, "anna");
  const TestUser bob = cluster.make_user(2, "bob");
  for (std::uint32_t node_id = 1; node_id <= 3; ++node_id) {
    const auto sent =
        cluster.write(node_id, cluster.message(anna, bob, "through " + std::to_string(node_id)));
    ASSERT_TRUE(sent) << sent.error().message;
    EXPECT_EQ(sent->verdict, chat::Verdict::done);
    EXPECT_EQ(sent->message.body, "through " + std::to_string(node_id));
  }
  for (std::uint32_t node_id = 1; node_id <= 3; ++node_id) {
    EXPECT_THAT(cluster.inbox(node_id, ReadMode::linearizable, bob),
                ElementsAre("through 1", "through 2", "through 3"));
  }
}

TEST(Cluster, DataSurvivesRestartOfAllNodes) {
  TestCluster cluster(3);
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  cluster.wait_until_caught_up();
  const TestUser anna = cluster.make_user(1, "anna");
  ASSERT_TRUE(cluster.write(2, cluster.message(anna, anna, "before")));
  for (std::uint32_t id = 1; id <= 3; ++id) {
    cluster.stop(id);
  }
  cluster.start_all();
  EXPECT_TRUE(cluster.write_with_retries(3, cluster.message(anna, anna, "after")));
  EXPECT_THAT(cluster.inbox(1, ReadMode::linearizable, anna), ElementsAre("before", "after"));
}

// The gateway accepts cross-origin requests from the HTTP addresses of the nodes that NodeStatus lists. A
// restarted node must list all addresses from its first status on. Otherwise it would reject a web app that
// was loaded from another node and fails over to the restarted node.
TEST(Cluster, RestartedNodeReportsAllAddressesInItsFirstStatus) {
  TestCluster cluster(3);
  const auto http_addresses = [&cluster] {
    std::vector<std::string> addresses;
    for (const MemberStatus& member : cluster.node(1).status().nodes) {
      addresses.push_back(member.http_address);
    }
    return addresses;
  };
  const std::vector<std::string> all = {"http1:8080", "http2:8080", "http3:8080"};
  cluster.start_all();
  ASSERT_TRUE(wait_until([&] { return http_addresses() == all; }));
  cluster.kill(1);
  cluster.start(1);
  EXPECT_EQ(http_addresses(), all);
}

// During a rolling upgrade, no node may propose a command that some member does not support yet (rule 19).
TEST(Cluster, NewCommandIsEnabledOnceLastNodeSupportsIt) {
  // The value of `newest_command` in the Hello of an older release, which leaves that field unset.
  constexpr std::uint32_t kOlder = 0;
  bool is_upgraded = false;
  TestCluster cluster(3, [&](ReplicaOptions& options) {
    options.newest_command = options.id == base::NodeId(3) && !is_upgraded ? kOlder : chat::kNewestCommand;
  });
  const auto common = [&](std::uint32_t id) { return cluster.node(id).status().newest_common_command; };
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  cluster.wait_until_caught_up();
  const TestUser anna = cluster.make_user(1, "anna");
  EXPECT_EQ(common(1), kOlder);
  EXPECT_EQ(common(2), kOlder);
  cluster.stop(3);
  EXPECT_TRUE(cluster.write_with_retries(1, cluster.message(anna, anna, "while it is away")));
  EXPECT_EQ(common(1), kOlder) << "the node may return with its old release";
  is_upgraded = true;
  cluster.start(3);
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    EXPECT_TRUE(wait_until([&] { return common(id) == chat::kNewestCommand; }, std::chrono::minutes(1)))
        << id;
  }
  cluster.stop(2);
  EXPECT_EQ(common(1), chat::kNewestCommand)
      << "a node's reported format still counts while the node is down";
  cluster.kill(1);
  cluster.start(1);
  EXPECT_TRUE(wait_until([&] { return cluster.node(1).status().writable; }));
  EXPECT_EQ(common(1), 0U) << "a new process does not know the format of a node that is down";
  EXPECT_EQ(cluster.node(1).status().newest_common_command_of_seen, chat::kNewestCommand);
}

// A majority must sync each write before it is acknowledged. Under load, one sync covers several writes.
TEST(Cluster, MajoritySyncsBeforeAcknowledgementAndWritesShareSyncs) {
  TestCluster cluster(3);
  cluster.use_stalling_disks();
  cluster.start_all();
  const std::uint32_t leader = cluster.wait_for_leader();
  const TestUser anna = cluster.make_user(leader, "anna");
  cluster.wait_until_caught_up();
  const auto counts = [&cluster] {
    return std::array{cluster.stalling_disk(1).sync_count(), cluster.stalling_disk(2).sync_count(),
                      cluster.stalling_disk(3).sync_count()};
  };
  for (int i = 0; i < 10; ++i) {
    const auto before = counts();
    const auto sent = cluster.write(leader, cluster.message(anna, anna, "one at a time"));
    const auto after = counts();
    ASSERT_TRUE(sent) << sent.error().message;
    int have_synced = 0;
    for (std::size_t node = 0; node < before.size(); ++node) {
      have_synced += after[node] > before[node] ? 1 : 0;
    }
    EXPECT_GE(have_synced, 2);
  }
  const std::uint64_t syncs_before = cluster.stalling_disk(leader).sync_count();
  WriteLoad load({&cluster.node(1), &cluster.node(2), &cluster.node(3)}, anna, 64);
  ASSERT_TRUE(wait_until([&] { return load.acknowledged() >= 1'000; }));
  const std::uint64_t syncs = cluster.stalling_disk(leader).sync_count() - syncs_before;
  load.stop();
  std::printf("%llu sends, %llu syncs of the leader\n", static_cast<unsigned long long>(load.acknowledged()),
              static_cast<unsigned long long>(syncs));
  EXPECT_GE(syncs, 1U);
  EXPECT_LT(syncs + syncs / 4, load.acknowledged());
}

// A machine is suspended, which stops its monotonic clock, and resumes without a network. The node must not
// report its old data as fresh.
TEST(Cluster, AgeOfStaleReadIncludesTimeMachineWasSuspended) {
  constexpr std::uint32_t kSuspend_ms = 8 * 3'600'000;
  std::atomic<std::uint32_t> suspended_ms{0};
  TestCluster cluster(3, [&suspended_ms](ReplicaOptions& options) {
    options.boot_clock = [&suspended_ms] {
      return boot_now() + std::chrono::milliseconds(suspended_ms.load());
    };
  });
  cluster.start_all();
  const std::uint32_t leader = cluster.wait_for_leader();
  cluster.wait_until_caught_up();
  const std::uint32_t suspended = cluster.other_than(leader);
  const auto age_ms = [&] {
    const auto as_of = cluster.read(suspended, ReadMode::stale, [](chat::Reader&) {});
    EXPECT_TRUE(as_of.has_value()) << as_of.error().message;
    return as_of ? as_of->age_ms : std::nullopt;
  };
  EXPECT_LT(age_ms().value_or(kSuspend_ms), kSuspend_ms);
  cluster.network().isolate(base::NodeId(suspended));
  suspended_ms = kSuspend_ms;
  EXPECT_GE(age_ms().value_or(0), kSuspend_ms);
  EXPECT_GE(cluster.node(suspended).status().as_of.age_ms.value_or(0), kSuspend_ms);
  cluster.network().heal();
  EXPECT_TRUE(wait_until([&] { return age_ms().value_or(kSuspend_ms) < kSuspend_ms; }));
}

}  // namespace
}  // namespace parley::node::testing
