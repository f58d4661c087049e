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

Space look(SpaceGauge& gauge, std::uint64_t free_mib) {
  return gauge.look({.free_bytes = free_mib * kMiB, .size_bytes = 100'000 * kMiB});
}

TEST(SpaceGauge, LevelWorsensImmediatelyAndImprovesWithHysteresis) {
  SpaceGauge gauge;
  EXPECT_EQ(look(gauge, 256), Space::plenty);
  EXPECT_EQ(look(gauge, 255), Space::scarce);
  EXPECT_EQ(look(gauge, 300), Space::scarce);
  EXPECT_EQ(look(gauge, 63), Space::little);
  EXPECT_EQ(look(gauge, 95), Space::little);
  EXPECT_EQ(look(gauge, 15), Space::none);
  EXPECT_EQ(look(gauge, 96), Space::scarce);
  EXPECT_EQ(look(gauge, 500), Space::plenty);
}

TEST(SpaceGauge, ReservesAnEighthOfSmallDisk) {
  SpaceGauge gauge;
  EXPECT_EQ(gauge.look({.free_bytes = 33 * kMiB, .size_bytes = 256 * kMiB}), Space::scarce);
  EXPECT_EQ(gauge.look({.free_bytes = 31 * kMiB, .size_bytes = 256 * kMiB}), Space::little);
  EXPECT_EQ(gauge.look({}), Space::plenty) << "of one without an end nothing";
}

// Provides the Raft core of node 1, which has just been elected leader of three voters with the vote of
// node 2.
class SpaceKeeperTest : public ::testing::Test {
 protected:
  SpaceKeeperTest() {
    const raft::Configuration members{.voters = {member(1), member(2), member(3)}};
    raft::RecoveredLog log{.hard_state = {.term = raft::Term(1)},
                           .last = raft::Index(1),
                           .terms = {{.first = raft::Index(1), .term = raft::Term(1)}},
                           .configurations = {{.index = raft::Index(1), .configuration = members}}};
    core_.emplace(raft::Config{.self = member(1), .seed = 1}, std::move(log), raft::Index(1));
    core_->campaign();
    settle();
    answer(raft::PreVoteResponse{.next_term = raft::Term(2), .granted = true});
    settle();
    answer(raft::VoteResponse{.granted = true});
  }
  void settle() {
    const raft::Output output = core_->take_output();
    if (output.store) {
      core_->persisted(output.store->number);
    }
  }
  void answer(raft::MessageBody body) {
    core_->step({.from = member(2), .to = member(1), .term = core_->term(), .body = std::move(body)});
  }

  std::optional<raft::Core> core_;
  SpaceKeeper keeper_;
};

TEST_F(SpaceKeeperTest, RefusesWritesOnceMajorityLacksSpace) {
  ASSERT_EQ(core_->role(), raft::Role::leader);
  EXPECT_EQ(keeper_.why_refused(*core_), "");
  keeper_.saw({.room = Space::none, .what = "12 MiB are free"});
  EXPECT_EQ(keeper_.why_refused(*core_), "") << "the others have some";
  EXPECT_EQ(keeper_.trouble(), "12 MiB are free");
  keeper_.heard(member(3), Space::little);
  EXPECT_THAT(keeper_.why_refused(*core_), HasSubstr("The disks of nodes 1, 3 are full"));
  EXPECT_EQ(keeper_.of_majority(*core_), Space::little);
  keeper_.saw({.room = Space::scarce, .what = "200 MiB are free"});
  EXPECT_EQ(keeper_.why_refused(*core_), "");
  EXPECT_EQ(keeper_.trouble(), "");
}

TEST_F(SpaceKeeperTest, NewLeaderUsesPreviousLeadersLevelUntilPeersReport) {
  keeper_.saw({.room = Space::little, .what = "40 MiB are free"});
  keeper_.heard(member(2), Space::plenty);
  keeper_.told(Space::little);
  keeper_.begins_to_lead();
  EXPECT_NE(keeper_.why_refused(*core_), "") << "what it heard before it led is old";
  keeper_.heard(member(2), Space::plenty);
  keeper_.heard(member(3), Space::plenty);
  EXPECT_EQ(keeper_.why_refused(*core_), "");
}

TEST_F(SpaceKeeperTest, NewLeaderWithFreeSpaceAlsoUsesPreviousLeadersLevel) {
  keeper_.told(Space::none);
  keeper_.begins_to_lead();
  EXPECT_THAT(keeper_.why_refused(*core_), HasSubstr("The disks of most nodes are full"));
  keeper_.heard(member(2), Space::none);
  keeper_.heard(member(3), Space::none);
  EXPECT_THAT(keeper_.why_refused(*core_), HasSubstr("The disks of nodes 2, 3 are full"));
}

}  // namespace
}  // namespace parley::node::testing
