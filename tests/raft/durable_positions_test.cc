// Tests DurablePositions, which detects a rollback by recording how much of each member's log was stored.
#include "raft/policy/durable_positions.h"

#include <gtest/gtest.h>

#include "testing.h"

namespace parley::raft {
namespace {

using testing::member;

DurablePosition durable_position(std::uint32_t id, std::uint64_t term, std::uint64_t index) {
  return {.member = member(id), .term = Term(term), .index = Index(index)};
}

TEST(DurablePositions, DetectsLogBehindRecordedPosition) {
  DurablePositions positions(member(1), {durable_position(1, 2, 7)});
  EXPECT_FALSE(positions.has_lost(member(1), Term(2), Index(7)));
  EXPECT_TRUE(positions.has_lost(member(1), Term(2), Index(6)));
  EXPECT_TRUE(positions.has_lost(member(1), Term(1), Index(90))) << "the member's term has decreased";
  // A shorter log in a later term is no rollback. A new leader may have overwritten uncommitted entries.
  EXPECT_FALSE(positions.has_lost(member(1), Term(3), Index(4)));
  positions.merge({durable_position(1, 2, 9), durable_position(2, 1, 1)});
  positions.merge({durable_position(1, 1, 40)});
  EXPECT_TRUE(positions.has_lost(member(1), Term(2), Index(8)));
  EXPECT_FALSE(positions.has_lost(member(1), Term(2), Index(9)));
  EXPECT_FALSE(positions.has_lost(member(1, 77), Term(1), Index(1))) << "a different incarnation";
}

TEST(DurablePositions, ForgetsNonMembers) {
  RecoveredLog log{.hard_state = {.term = Term(2)}, .last = Index(5)};
  log.compaction = {
      .index = Index(5), .term = Term(2), .configuration = {.voters = testing::members({1, 2, 3})}};
  const Core core(Config{.self = member(1)}, std::move(log), Index(5));
  DurablePositions positions(
      member(1), {durable_position(1, 2, 5), durable_position(3, 2, 5), durable_position(4, 2, 5)});
  positions.observe(core);
  EXPECT_EQ(positions.all(), (std::vector{durable_position(1, 2, 5), durable_position(3, 2, 5)}));
}

}  // namespace
}  // namespace parley::raft
