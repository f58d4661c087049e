// How much room there is, for one node and for a cluster.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/room_keeper.h"
#include "tests/node/fake_log.h"

namespace parley::node::testing {
namespace {

using ::testing::HasSubstr;

constexpr std::uint64_t kMiB = 1024ULL * 1024;

Room look(RoomGauge& gauge, std::uint64_t free_mib) {
  return gauge.look({.free_bytes = free_mib * kMiB, .size_bytes = 100'000 * kMiB});
}

TEST(RoomGauge, GoesDownAtOnceAndUpWithAMargin) {
  RoomGauge gauge;
  EXPECT_EQ(look(gauge, 256), Room::plenty);
  EXPECT_EQ(look(gauge, 255), Room::scarce);
  EXPECT_EQ(look(gauge, 300), Room::scarce);
  EXPECT_EQ(look(gauge, 63), Room::little);
  EXPECT_EQ(look(gauge, 95), Room::little);
  EXPECT_EQ(look(gauge, 15), Room::none);
  EXPECT_EQ(look(gauge, 96), Room::scarce);
  EXPECT_EQ(look(gauge, 500), Room::plenty);
}

TEST(RoomGauge, OfASmallDiskItKeepsAnEighth) {
  RoomGauge gauge;
  EXPECT_EQ(gauge.look({.free_bytes = 33 * kMiB, .size_bytes = 256 * kMiB}), Room::scarce);
  EXPECT_EQ(gauge.look({.free_bytes = 31 * kMiB, .size_bytes = 256 * kMiB}), Room::little);
  EXPECT_EQ(gauge.look({}), Room::plenty) << "of one without an end nothing";
}

// Node 1 of three, which leads alone as far as its core knows; all have answered.
class RoomKeeperTest : public ::testing::Test {
 protected:
  RoomKeeperTest() {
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
  RoomKeeper keeper_;
};

TEST_F(RoomKeeperTest, WritesAreRefusedOnceAMajorityHasNoRoom) {
  ASSERT_EQ(core_->role(), raft::Role::leader);
  EXPECT_EQ(keeper_.why_refused(*core_), "");
  keeper_.saw({.room = Room::none, .what = "12 MiB are free"});
  EXPECT_EQ(keeper_.why_refused(*core_), "") << "the others have some";
  EXPECT_EQ(keeper_.trouble(), "12 MiB are free");
  keeper_.heard(member(3), Room::little);
  EXPECT_THAT(keeper_.why_refused(*core_), HasSubstr("The disks of nodes 1, 3 are full"));
  EXPECT_EQ(keeper_.of_majority(*core_), Room::little);
  keeper_.saw({.room = Room::scarce, .what = "200 MiB are free"});
  EXPECT_EQ(keeper_.why_refused(*core_), "");
  EXPECT_EQ(keeper_.trouble(), "");
}

TEST_F(RoomKeeperTest, ANewLeaderBelievesTheLastOneUntilItHearsTheOthers) {
  keeper_.saw({.room = Room::little, .what = "40 MiB are free"});
  keeper_.heard(member(2), Room::plenty);
  keeper_.told(Room::little);
  keeper_.begins_to_lead();
  EXPECT_NE(keeper_.why_refused(*core_), "") << "what it heard before it led is old";
  keeper_.heard(member(2), Room::plenty);
  keeper_.heard(member(3), Room::plenty);
  EXPECT_EQ(keeper_.why_refused(*core_), "");
}

TEST_F(RoomKeeperTest, ANewLeaderThatHasRoomItselfBelievesItToo) {
  keeper_.told(Room::none);
  keeper_.begins_to_lead();
  EXPECT_THAT(keeper_.why_refused(*core_), HasSubstr("The disks of most nodes are full"));
  keeper_.heard(member(2), Room::none);
  keeper_.heard(member(3), Room::none);
  EXPECT_THAT(keeper_.why_refused(*core_), HasSubstr("The disks of nodes 2, 3 are full"));
}

}  // namespace
}  // namespace parley::node::testing
