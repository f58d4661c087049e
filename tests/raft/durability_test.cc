// Tests Durability, which holds back messages until the storage batch that they depend on is stored.
#include "raft/durability.h"

#include <gtest/gtest.h>

#include "testing.h"

namespace parley::raft {
namespace {

using testing::member;

Message ack(std::uint32_t to, std::uint64_t match, std::uint64_t term = 1) {
  return {.from = member(9),
          .to = member(to),
          .term = Term(term),
          .body = AppendResponse{.match_index = Index(match)}};
}

TEST(Durability, HoldsMessageUntilItsBatchIsStored) {
  Durability durability;
  durability.hold(ack(1, 5), true);
  EXPECT_TRUE(durability.release().empty());
  ASSERT_EQ(durability.start_batch(Index(5)), 1U);
  EXPECT_TRUE(durability.release().empty());
  EXPECT_EQ(durability.finish_batch(1), Index(5));
  EXPECT_EQ(durability.release(), std::vector{ack(1, 5)});
  EXPECT_TRUE(durability.release().empty());
}

TEST(Durability, ReleasesMessageImmediatelyIfNothingIsPending) {
  Durability durability;
  durability.hold(ack(1, 0), false);
  EXPECT_EQ(durability.release().size(), 1U);
}

TEST(Durability, FinishingBatchAlsoFinishesEarlierBatches) {
  Durability durability;
  static_cast<void>(durability.start_batch(Index(5)));
  static_cast<void>(durability.start_batch(Index(7)));
  EXPECT_EQ(durability.finish_batch(2), Index(7));
  EXPECT_EQ(durability.finish_batch(1), std::nullopt) << "the batch was already reported";
  EXPECT_EQ(durability.finished_batch(), 2U);
}

TEST(Durability, TruncationLowersStoredIndexOfEarlierBatches) {
  Durability durability;
  static_cast<void>(durability.start_batch(Index(5)));
  durability.truncate_from(Index(4));
  static_cast<void>(durability.start_batch(Index(4)));
  EXPECT_EQ(durability.finish_batch(1), Index(3));
  EXPECT_EQ(durability.finish_batch(2), Index(4));
}

TEST(Durability, MergesAcknowledgementsThatWaitForSameBatch) {
  Durability durability;
  static_cast<void>(durability.start_batch(Index(9)));
  durability.hold(ack(1, 5), false);
  durability.hold(ack(1, 7), false);
  static_cast<void>(durability.finish_batch(1));
  EXPECT_EQ(durability.release(), std::vector{ack(1, 7)});
}

TEST(Durability, DoesNotMergeAcknowledgementsWithOtherPeerOrTermOrLowerIndex) {
  Durability durability;
  static_cast<void>(durability.start_batch(Index(9)));
  durability.hold(ack(1, 7), false);
  durability.hold(ack(2, 7), false);
  durability.hold(ack(2, 8, 2), false);
  durability.hold(ack(2, 3, 2), false);
  static_cast<void>(durability.finish_batch(1));
  EXPECT_EQ(durability.release().size(), 4U);
}

TEST(Durability, DroppedMessagesAreNotReleased) {
  Durability durability;
  durability.hold(ack(1, 5), true);
  durability.drop_held();
  static_cast<void>(durability.start_batch(Index(5)));
  static_cast<void>(durability.finish_batch(1));
  EXPECT_TRUE(durability.release().empty());
}

TEST(DurabilityDeathTest, FinishingUnknownBatchAborts) {
  Durability durability;
  EXPECT_DEATH(static_cast<void>(durability.finish_batch(1)), "only a batch that was passed to storage");
}

}  // namespace
}  // namespace parley::raft
