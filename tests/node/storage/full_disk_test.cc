// Tests how running nodes behave when their disks fill up, and when space is freed again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "node/storage/free_space_monitor.h"
#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::uint64_t kMiB = 1024ULL * 1024;
constexpr std::uint64_t kAmple_bytes = 900 * kMiB;
constexpr std::uint64_t kCritical_bytes = 40 * kMiB;

// The state file never shrinks, but new messages can reuse its free pages. These pages therefore count as
// free space, unless the disk itself is nearly exhausted.
TEST(FreeSpaceMonitorTest, CountsReusablePagesAsFreeSpace) {
  StallingDisk disk;
  disk.set_free_bytes(kCritical_bytes);
  std::atomic<std::uint64_t> reusable_bytes = 0;
  std::atomic<SpaceLevel> level = SpaceLevel::ample;
  FreeSpaceMonitor monitor(
      disk, "data", [&] { return reusable_bytes.load(); },
      [&](const SpaceReport& report) { level = report.level; });
  EXPECT_TRUE(wait_until([&] { return level == SpaceLevel::critical; }));
  reusable_bytes = 70 * kMiB;
  EXPECT_TRUE(wait_until([&] { return level == SpaceLevel::low; }));
  disk.set_free_bytes(kCritical_bytes / 2);
  EXPECT_TRUE(wait_until([&] { return level == SpaceLevel::critical; }))
      << "SQLite needs more than its own file";
  EXPECT_EQ(monitor.free_bytes(), kCritical_bytes / 2);
  EXPECT_FALSE(monitor.check_free_space(0) == std::nullopt);
  disk.set_free_bytes(kAmple_bytes);
  EXPECT_TRUE(wait_until(
      [&] { return !monitor.check_free_space(800 * kMiB) && monitor.check_free_space(840 * kMiB); }));
}

class FullDisk : public ::testing::Test {
 protected:
  FullDisk() {
    cluster_.use_stalling_disks();
    set_free_bytes({1, 2, 3}, kAmple_bytes);
    cluster_.start_all();
    leader_ = cluster_.wait_for_leader();
    anna_ = cluster_.make_user(1, "anna");
  }
  void set_free_bytes(const std::vector<std::uint32_t>& nodes, std::uint64_t free_bytes) {
    for (const std::uint32_t id : nodes) {
      cluster_.stalling_disk(id).set_free_bytes(free_bytes);
    }
  }
  // Writes more than fits into the log's preallocated segments, which hold 256 KiB each.
  void write_past_preallocated_segments() {
    for (int i = 0; i < 80; ++i) {
      const auto written =
          cluster_.write_with_retries(leader_, cluster_.message(anna_, anna_, std::string(16'000, 'x')));
      ASSERT_TRUE(written && written->verdict == chat::Verdict::done);
    }
  }
  [[nodiscard]] bool is_full(std::uint32_t id) { return cluster_.node(id).status().is_disk_full; }
  // Returns true if every node knows that writes are refused for lack of space, and the leader sees every
  // member's disk as full. The leader then has no node with free space to hand over to.
  [[nodiscard]] bool do_all_report_full_disks() {
    const std::vector<std::uint32_t> ids = {1, 2, 3};
    return std::ranges::all_of(ids,
                               [&](std::uint32_t id) { return cluster_.node(id).status().are_disks_full; }) &&
           std::ranges::any_of(ids, [&](std::uint32_t id) {
             const NodeStatus status = cluster_.node(id).status();
             return status.is_leader && std::ranges::all_of(status.nodes, &MemberStatus::is_disk_full);
           });
  }

  TestCluster cluster_{3};
  std::uint32_t leader_ = 0;
  TestUser anna_;
};

TEST_F(FullDisk, LeaderHandsOverToNodeWithFreeSpace) {
  const std::uint32_t old = leader_;
  set_free_bytes({old}, kCritical_bytes);
  ASSERT_TRUE(wait_until([&] { return (leader_ = cluster_.wait_for_leader()) != old; }));
  EXPECT_TRUE(is_full(old));
  EXPECT_THAT(cluster_.node(old).status().trouble, HasSubstr("the disk is full: 40 MiB were free"));
  EXPECT_THAT(cluster_.node(old).status().trouble, HasSubstr("needs 96 MiB of free space"));
  const auto written = cluster_.write(old, cluster_.message(anna_, anna_, "through the full one"));
  EXPECT_TRUE(written.has_value()) << written.error().message;
  set_free_bytes({old}, kAmple_bytes);
  EXPECT_TRUE(wait_until([&] { return cluster_.node(old).status().trouble.empty(); }));
}

TEST_F(FullDisk, WhenAllDisksAreFullOnlyReadsAndDeletionsSucceed) {
  const auto first = cluster_.write_with_retries(1, cluster_.message(anna_, anna_, "first"));
  ASSERT_TRUE(first.has_value());
  cluster_.wait_until_caught_up();
  set_free_bytes({1, 2, 3}, kCritical_bytes);
  ASSERT_TRUE(wait_until([&] { return do_all_report_full_disks(); }));
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    EXPECT_FALSE(cluster_.node(id).status().writable) << id;
    const auto refused = cluster_.write(id, cluster_.message(anna_, anna_, "no"));
    ASSERT_FALSE(refused.has_value()) << id;
    EXPECT_EQ(refused.error().code, base::Code::resource_exhausted);
    EXPECT_EQ(refused.error().reason, "DISK_FULL");
    EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
    EXPECT_THAT(refused.error().message, HasSubstr("are full"));
    EXPECT_THAT(cluster_.inbox(id, ReadMode::linearizable, anna_), ElementsAre("first"));
  }
  const auto deleted = cluster_.write(2, chat::DeleteMessages{.request = cluster_.new_request(),
                                                              .principal = {anna_.account, anna_.session},
                                                              .message_ids = {first->message.id}});
  ASSERT_TRUE(deleted.has_value()) << deleted.error().message;
  EXPECT_EQ(deleted->verdict, chat::Verdict::done);
  set_free_bytes({1, 2, 3}, kAmple_bytes);
  ASSERT_TRUE(
      wait_until([&] { return cluster_.write(3, cluster_.message(anna_, anna_, "second")).has_value(); }));
  EXPECT_THAT(cluster_.inbox(1, ReadMode::linearizable, anna_), ElementsAre("second"));
}

// A follower has no space for a new log segment. It keeps running and waits, while the other nodes commit
// without it.
TEST_F(FullDisk, LogWritesResumeWhenSpaceIsFreed) {
  const std::uint32_t full = cluster_.other_than(leader_);
  set_free_bytes({full}, 0);
  write_past_preallocated_segments();
  ASSERT_TRUE(wait_until([&] { return is_full(full); }));
  const std::uint64_t last = cluster_.node(leader_).status().commit_index;
  EXPECT_LT(cluster_.node(full).status().applied_index, last);
  set_free_bytes({full}, kAmple_bytes);
  EXPECT_TRUE(wait_until([&] { return cluster_.node(full).status().applied_index >= last; }));
}

TEST_F(FullDisk, ANodeThatWaitsForSpaceCanRestart) {
  const std::uint32_t full = cluster_.other_than(leader_);
  set_free_bytes({full}, 0);
  write_past_preallocated_segments();
  const std::uint64_t last = cluster_.node(leader_).status().commit_index;
  ASSERT_LT(cluster_.node(full).status().applied_index, last);
  cluster_.stop(full);  // This must not block on the log write that is waiting for space.
  cluster_.start(full);
  EXPECT_TRUE(wait_until([&] { return is_full(full); }));
  set_free_bytes({full}, kAmple_bytes);
  EXPECT_TRUE(wait_until([&] { return cluster_.node(full).status().applied_index >= last; }));
}

}  // namespace
}  // namespace parley::node::testing
