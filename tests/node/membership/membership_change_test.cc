// Tests membership changes on running nodes: a node is wiped and returns, a node joins, a node is removed,
// and leadership is transferred. Writes must keep working after each change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <future>

#include "node/recovery/recover_alone.h"
#include "node/storage/snapshot_files.h"
#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;

constexpr std::uint64_t kSegmentBytes = 64UL * 1024;

class Membership : public ::testing::Test {
 protected:
  Membership()
      : cluster_(3, [](ReplicaOptions& options) {
          // Short timeouts make membership changes fast. The nodes retain so little log that a node which
          // falls behind soon needs a snapshot.
          options.limits.membership_policy = {.lives_ticks = 25, .settled_ticks = 10, .gone_ticks = 50};
          options.log.segment_size_bytes = kSegmentBytes;
          options.limits.log = {
              .keep_bytes = kSegmentBytes, .keep_entries = 50, .max_bytes = 2 * kSegmentBytes};
          options.limits.checkpoint_wal_size_bytes = 64UL * 1024;
          if (options.id.value() > 3) {
            options.join = {"node1:7701"};
          }
        }) {
    cluster_.set_cluster_list(4, {});
    cluster_.start_all();
    anna_ = cluster_.make_user(cluster_.wait_for_leader(), "anna");
  }

  void send(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string body = std::to_string(sent_++) + std::string(1'000, '.');
      ASSERT_TRUE(
          cluster_.write_with_retries(cluster_.wait_for_leader(), cluster_.message(anna_, anna_, body)));
    }
  }
  // Returns the ids of the voters, according to the leader.
  [[nodiscard]] std::vector<std::uint32_t> voters() {
    std::vector<std::uint32_t> ids;
    for (const MemberStatus& node : cluster_.node(cluster_.wait_for_leader()).status().nodes) {
      if (node.is_voter) {
        ids.push_back(node.id.value());
      }
    }
    return ids;
  }
  [[nodiscard]] AdminOutcome run_operation(const AdminOperation& operation) {
    std::promise<AdminOutcome> outcome;
    cluster_.node(cluster_.wait_for_leader())
        .run_admin_operation(operation, std::chrono::steady_clock::now() + std::chrono::seconds(30),
                             [&outcome](AdminOutcome result) { outcome.set_value(std::move(result)); });
    return outcome.get_future().get();
  }

  TestCluster cluster_;
  TestUser anna_;
  std::size_t sent_ = 0;
};

TEST_F(Membership, AWipedVoterComesBackAndCounts) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t wiped = cluster_.other_than(leader);
  send(300);
  cluster_.kill(wiped);
  cluster_.wipe(wiped);
  cluster_.start(wiped);
  ASSERT_TRUE(wait_until([&] {
    const auto status = cluster_.node(wiped).status();
    return std::ranges::any_of(status.nodes, [&](const MemberStatus& node) {
      return node.id.value() == wiped && node.is_voter && status.applied_index > 300;
    });
  }));
  cluster_.wait_until_caught_up();
  // With the other follower killed, no write can commit without the node that was wiped.
  cluster_.kill(6 - leader - wiped);
  send(5);
  EXPECT_EQ(cluster_.inbox(wiped, ReadMode::linearizable, anna_).size(), 305U);
}

// Rule 14: the restored node cannot see that its log was rolled back, but its peers recorded how far the log
// had reached.
TEST_F(Membership, NodeRestoredFromOldCopyWipesItselfAndRejoins) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t restored = cluster_.other_than(leader);
  const test::TestFolder copy;
  const auto copy_all = std::filesystem::copy_options::recursive;
  send(20);
  cluster_.stop(restored);
  std::filesystem::copy(cluster_.folder(restored), copy.path(), copy_all);
  cluster_.start(restored);
  send(20);
  cluster_.wait_until_caught_up();
  cluster_.kill(restored);
  cluster_.wipe(restored);
  std::filesystem::copy(copy.path(), cluster_.folder(restored), copy_all);
  cluster_.start(restored);
  ASSERT_TRUE(wait_until([&] { return cluster_.node(restored).status().must_wipe_and_rejoin; }));
  EXPECT_LT(cluster_.node(restored).status().applied_index, 40U)
      << "the node applied nothing more to its old data";
  cluster_.stop(restored);
  cluster_.start(restored);
  ASSERT_TRUE(wait_until([&] { return voters().size() == 3; }));
  cluster_.kill(6 - leader - restored);
  send(5);
  EXPECT_EQ(cluster_.inbox(restored, ReadMode::linearizable, anna_).size(), 45U);
}

// Moving a data folder to another disk replaces every file with a copy. This copy is up to date, so the node
// must not be treated as if its log had been rolled back.
TEST_F(Membership, NodeWhoseFolderWasMovedStillVotes) {
  send(20);
  cluster_.wait_until_caught_up();
  const std::uint32_t moved = cluster_.other_than(cluster_.wait_for_leader());
  cluster_.stop(moved);
  const test::TestFolder copy;
  std::filesystem::copy(cluster_.folder(moved), copy.path(), std::filesystem::copy_options::recursive);
  cluster_.wipe(moved);
  std::filesystem::copy(copy.path(), cluster_.folder(moved), std::filesystem::copy_options::recursive);
  cluster_.start(moved);
  ASSERT_TRUE(wait_until([&] { return voters().size() == 3; }));
  send(5);
  cluster_.wait_until_caught_up();
  // With another node killed, neither an election nor a write can succeed without the moved node.
  const std::uint32_t leader = cluster_.wait_for_leader();
  cluster_.kill(leader == moved ? cluster_.other_than(moved) : leader);
  send(5);
  EXPECT_FALSE(cluster_.node(moved).status().must_wipe_and_rejoin);
  EXPECT_EQ(cluster_.inbox(moved, ReadMode::linearizable, anna_).size(), 30U);
}

TEST_F(Membership, RecoveryCancelsPendingWipeOnlyIfItSucceeds) {
  cluster_.wait_until_caught_up();
  cluster_.stop(1);
  const auto files = wal::make_posix_file_system();
  const std::string folder = cluster_.folder(1);
  const std::string marker = folder + "/" + kWipeMarkerFile;
  const auto recover_as = [&](std::uint32_t id) {
    return recover_alone(*files, {.data_folder = folder, .id = base::NodeId(id)},
                         [](const RecoverySummary&) {});
  };
  ASSERT_TRUE(write_wipe_marker(*files, folder));

  EXPECT_FALSE(recover_as(2)) << "the folder belongs to node 1";
  EXPECT_TRUE(std::filesystem::exists(marker));

  const auto recovered = recover_as(1);
  EXPECT_TRUE(recovered) << recovered.error();
  EXPECT_FALSE(std::filesystem::exists(marker));
}

TEST_F(Membership, ANodeJoinsAndIsRemoved) {
  send(300);
  cluster_.start(4);
  ASSERT_TRUE(wait_until([&] { return voters().size() == 4; }));
  send(5);
  cluster_.wait_until_caught_up();
  EXPECT_EQ(cluster_.inbox(4, ReadMode::linearizable, anna_).size(), 305U);
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t removed = leader == 2 ? 3 : 2;
  EXPECT_TRUE(std::holds_alternative<MembersChanged>(run_operation(RemoveNode{.id = base::NodeId(removed)})));
  EXPECT_TRUE(wait_until([&] { return voters() == std::vector<std::uint32_t>{1, 5 - removed, 4}; }));
  EXPECT_TRUE(wait_until([&] { return cluster_.node(removed).status().is_removed; }));
  cluster_.kill(removed);
  send(5);
  EXPECT_EQ(cluster_.inbox(4, ReadMode::linearizable, anna_).size(), 310U);
}

// The removed node never receives the entry that removes it, so it must learn of its removal from the leader.
TEST_F(Membership, NodeRemovedWhileOfflineLearnsOfItsRemoval) {
  const std::uint32_t removed = cluster_.other_than(cluster_.wait_for_leader());
  cluster_.kill(removed);
  EXPECT_TRUE(std::holds_alternative<MembersChanged>(
      run_operation(RemoveNode{.id = base::NodeId(removed), .force = true})));
  cluster_.start(removed);
  EXPECT_TRUE(wait_until([&] { return cluster_.node(removed).status().is_removed; }));
  send(5);
}

// Node 1 began as a single-node cluster, so its `--cluster` list names no other node. After it is wiped, it
// must rejoin the nodes that joined it, and not bootstrap a new, empty cluster.
TEST(GrownCluster, WipedFirstNodeRejoinsInsteadOfBootstrapping) {
  TestCluster cluster(1, [](ReplicaOptions& options) {
    options.limits.membership_policy = {.lives_ticks = 25, .settled_ticks = 10, .gone_ticks = 50};
    options.solo_bootstrap_delay = std::chrono::milliseconds(500);
    if (options.id.value() > 1) {
      options.join = {"node1:7701"};
    }
  });
  cluster.start(1);
  const TestUser anna = cluster.make_user(1, "anna");
  const auto wait_until_voter = [&](std::uint32_t id) {
    return wait_until([&] {
      const auto nodes = cluster.node(id).status().nodes;
      return std::ranges::any_of(
          nodes, [&](const MemberStatus& node) { return node.id.value() == id && node.is_voter; });
    });
  };
  for (const std::uint32_t id : {2U, 3U}) {
    cluster.set_cluster_list(id, {});
    cluster.start(id);
  }
  ASSERT_TRUE(wait_until_voter(2));
  ASSERT_TRUE(wait_until_voter(3));
  ASSERT_TRUE(cluster.write_with_retries(2, cluster.message(anna, anna, "still here")));
  cluster.kill(1);
  cluster.wipe(1);
  cluster.start(1);
  ASSERT_TRUE(wait_until_voter(1));
  EXPECT_EQ(cluster.node(1).status().cluster_id, cluster.node(2).status().cluster_id);
  EXPECT_EQ(cluster.inbox(1, ReadMode::linearizable, anna).size(), 1U);
}

TEST_F(Membership, TransfersLeadershipAndRefusesToRemoveNonMember) {
  const std::uint32_t next = cluster_.other_than(cluster_.wait_for_leader());
  ASSERT_TRUE(wait_until([&] {
    const AdminOutcome outcome = run_operation(TransferLeadership{.to = base::NodeId(next)});
    const auto* changed = std::get_if<LeaderChanged>(&outcome);
    return changed != nullptr && changed->leader.value() == next;
  }));
  const AdminOutcome refused = run_operation(RemoveNode{.id = base::NodeId(9)});
  ASSERT_TRUE(std::holds_alternative<AdminRefused>(refused));
  EXPECT_EQ(std::get<AdminRefused>(refused).reason, AdminRefusal::not_member);
}

TEST_F(Membership, TransferToIneligibleNodeIsRefusedAsNotEligible) {
  const std::uint32_t target = cluster_.other_than(cluster_.wait_for_leader());
  cluster_.stop(target);
  cluster_.use_stalling_disks();
  cluster_.stalling_disk(target).set_free_bytes(32UL * 1024 * 1024);  // Too little free space to lead.
  cluster_.start(target);
  // Repeat the transfer until it is refused as not eligible. That refusal is possible only after the target
  // has reconnected and reported its free space to the leader.
  EXPECT_TRUE(wait_until([&] {
    const AdminOutcome outcome = run_operation(TransferLeadership{.to = base::NodeId(target)});
    const auto* refused = std::get_if<AdminRefused>(&outcome);
    return refused != nullptr && refused->reason == AdminRefusal::not_eligible;
  }));
}

}  // namespace
}  // namespace parley::node::testing
