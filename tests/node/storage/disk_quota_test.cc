// Tests how SpaceGauge classifies the free space of one disk, and how DiskQuota decides whether the cluster
// has enough space to accept writes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/storage/disk_quota.h"
#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using ::testing::HasSubstr;

constexpr std::uint64_t kMiB = 1024ULL * 1024;

SpaceLevel update_gauge(SpaceGauge& gauge, std::uint64_t free_mib) {
  return gauge.update({.free_bytes = free_mib * kMiB, .size_bytes = 100'000 * kMiB});
}

TEST(SpaceGauge, LevelWorsensImmediatelyAndImprovesWithHysteresis) {
  SpaceGauge gauge;
  EXPECT_EQ(update_gauge(gauge, 256), SpaceLevel::ample);
  EXPECT_EQ(update_gauge(gauge, 255), SpaceLevel::low);
  EXPECT_EQ(update_gauge(gauge, 300), SpaceLevel::low);
  EXPECT_EQ(update_gauge(gauge, 63), SpaceLevel::critical);
  EXPECT_EQ(update_gauge(gauge, 95), SpaceLevel::critical);
  EXPECT_EQ(update_gauge(gauge, 15), SpaceLevel::exhausted);
  EXPECT_EQ(update_gauge(gauge, 96), SpaceLevel::low);
  EXPECT_EQ(update_gauge(gauge, 500), SpaceLevel::ample);
}

TEST(SpaceGauge, ReservesAnEighthOfSmallDisk) {
  SpaceGauge gauge;
  EXPECT_EQ(gauge.update({.free_bytes = 33 * kMiB, .size_bytes = 256 * kMiB}), SpaceLevel::low);
  EXPECT_EQ(gauge.update({.free_bytes = 31 * kMiB, .size_bytes = 256 * kMiB}), SpaceLevel::critical);
  EXPECT_EQ(gauge.update({}), SpaceLevel::ample) << "a disk of unlimited size counts as ample";
}

// Provides the Raft core of node 1, which has just been elected leader of three voters with the vote of
// node 2.
class DiskQuotaTest : public ::testing::Test {
 protected:
  DiskQuotaTest() {
    const raft::Configuration members{.voters = {member(1), member(2), member(3)}};
    raft::RecoveredLog log{.hard_state = {.term = raft::Term(1)},
                           .last = raft::Index(1),
                           .terms = {{.first = raft::Index(1), .term = raft::Term(1)}},
                           .configurations = {{.index = raft::Index(1), .configuration = members}}};
    core_.emplace(raft::Config{.self = member(1), .seed = 1}, std::move(log), raft::Index(1));
    core_->campaign();
    persist_output();
    receive_from_node_2(raft::PreVoteResponse{.next_term = raft::Term(2), .granted = true});
    persist_output();
    receive_from_node_2(raft::VoteResponse{.granted = true});
  }
  void persist_output() {
    const raft::Output output = core_->take_output();
    if (output.store) {
      core_->persisted(output.store->number);
    }
  }
  void receive_from_node_2(raft::MessageBody body) {
    core_->step({.from = member(2), .to = member(1), .term = core_->term(), .body = std::move(body)});
  }

  std::optional<raft::Core> core_;
  DiskQuota quota_;
};

TEST_F(DiskQuotaTest, RefusesWritesOnceMajorityLacksSpace) {
  ASSERT_EQ(core_->role(), raft::Role::leader);
  EXPECT_EQ(quota_.rejection_message(*core_), "");
  quota_.set_own_space({.level = SpaceLevel::exhausted, .description = "12 MiB are free"});
  EXPECT_EQ(quota_.rejection_message(*core_), "") << "the other nodes have free space";
  EXPECT_EQ(quota_.problem(), "12 MiB are free");
  quota_.on_peer_report(member(3), SpaceLevel::critical);
  EXPECT_THAT(quota_.rejection_message(*core_), HasSubstr("The disks of nodes 1, 3 are full"));
  EXPECT_EQ(quota_.majority_level(*core_), SpaceLevel::critical);
  quota_.set_own_space({.level = SpaceLevel::low, .description = "200 MiB are free"});
  EXPECT_EQ(quota_.rejection_message(*core_), "");
  EXPECT_EQ(quota_.problem(), "");
}

TEST_F(DiskQuotaTest, NewLeaderUsesPreviousLeadersLevelUntilPeersReport) {
  quota_.set_own_space({.level = SpaceLevel::critical, .description = "40 MiB are free"});
  quota_.on_peer_report(member(2), SpaceLevel::ample);
  quota_.set_majority_level(SpaceLevel::critical);
  quota_.on_became_leader();
  EXPECT_NE(quota_.rejection_message(*core_), "")
      << "reports from before this node became leader are outdated";
  quota_.on_peer_report(member(2), SpaceLevel::ample);
  quota_.on_peer_report(member(3), SpaceLevel::ample);
  EXPECT_EQ(quota_.rejection_message(*core_), "");
}

TEST_F(DiskQuotaTest, NewLeaderWithFreeSpaceAlsoUsesPreviousLeadersLevel) {
  quota_.set_majority_level(SpaceLevel::exhausted);
  quota_.on_became_leader();
  EXPECT_THAT(quota_.rejection_message(*core_), HasSubstr("The disks of most nodes are full"));
  quota_.on_peer_report(member(2), SpaceLevel::exhausted);
  quota_.on_peer_report(member(3), SpaceLevel::exhausted);
  EXPECT_THAT(quota_.rejection_message(*core_), HasSubstr("The disks of nodes 2, 3 are full"));
}

}  // namespace
}  // namespace parley::node::testing
