// Tests that StreamChecker and DeliveryTracker detect repeated, misaddressed and missing events, and compute
// the right latencies.
#include "load/delivery_tracker.h"

#include <gtest/gtest.h>

namespace parley::load {
namespace {

using std::chrono::milliseconds;
using enum StreamChecker::Verdict;

DeliveryTracker::Time at(int ms) {
  return DeliveryTracker::Time(std::chrono::seconds(100) + milliseconds(ms));
}

TEST(StreamChecker, AcceptsOwnMessagesInIncreasingOrder) {
  StreamChecker checker("ann");
  EXPECT_EQ(checker.check(3, "ann", "bob"), ok);
  EXPECT_EQ(checker.check(5, "bob", "ann"), ok);
}

TEST(StreamChecker, DetectsRepeatedOrOutOfOrderMessage) {
  StreamChecker checker("ann");
  EXPECT_EQ(checker.check(3, "ann", "bob"), ok);
  EXPECT_EQ(checker.check(3, "ann", "bob"), repeated);
  EXPECT_EQ(checker.check(9, "ann", "bob"), ok);
  EXPECT_EQ(checker.check(5, "ann", "bob"), repeated) << "the watch resumed at an earlier position";
}

TEST(StreamChecker, DetectsMessageBetweenOtherAccounts) {
  EXPECT_EQ(StreamChecker("ann").check(3, "bob", "carl"), foreign);
}

TEST(DeliveryTracker, MessageIsCompleteOnceAllStreamsReceivedIt) {
  DeliveryTracker deliveries;
  deliveries.on_event(7, at(4));  // Arrives before the send is acknowledged.
  deliveries.on_sent(7, 3, at(0), at(5));
  EXPECT_EQ(deliveries.missing(), 2U);
  deliveries.on_event(7, at(6));
  deliveries.on_event(7, at(9));
  EXPECT_EQ(deliveries.missing(), 0U);
  EXPECT_EQ(deliveries.events(), 3U);
  EXPECT_EQ(deliveries.from_send().count(), 3U);
  EXPECT_EQ(deliveries.from_send().max(), milliseconds(9));
  EXPECT_EQ(deliveries.from_send_to_last().max(), milliseconds(9));
  EXPECT_EQ(deliveries.from_ack_to_last().max(), milliseconds(4));
}

TEST(DeliveryTracker, DeliveryBeforeAcknowledgementCountsAsZeroDelay) {
  DeliveryTracker deliveries;
  deliveries.on_event(7, at(3));
  deliveries.on_sent(7, 1, at(0), at(5));
  EXPECT_EQ(deliveries.missing(), 0U);
  EXPECT_EQ(deliveries.from_ack_to_last().max(), milliseconds(0));
  EXPECT_EQ(deliveries.from_send_to_last().max(), milliseconds(3));
}

TEST(DeliveryTracker, CountsUndeliveredEventAsMissing) {
  DeliveryTracker deliveries;
  for (const std::uint64_t position : {3U, 5U, 9U}) {
    deliveries.on_sent(position, 2, at(0), at(1));
    deliveries.on_event(position, at(2));
    if (position != 5) {
      deliveries.on_event(position, at(2));
    }
  }
  EXPECT_EQ(deliveries.missing(), 1U);
}

// A send that was never acknowledged may or may not have taken effect, so no stream is required to receive
// it.
TEST(DeliveryTracker, UnacknowledgedMessageIsNeverMissing) {
  DeliveryTracker deliveries;
  deliveries.on_event(7, at(3));
  EXPECT_EQ(deliveries.missing(), 0U);
}

TEST(DeliveryTracker, ResettingLatenciesKeepsMessagesInFlight) {
  DeliveryTracker deliveries;
  deliveries.on_sent(3, 1, at(0), at(1));
  deliveries.on_event(3, at(2));
  deliveries.on_sent(5, 1, at(2), at(3));
  deliveries.reset_latencies();
  EXPECT_EQ(deliveries.from_send().count(), 0U);
  EXPECT_EQ(deliveries.missing(), 1U);
  deliveries.on_event(5, at(4));
  EXPECT_EQ(deliveries.from_send().count(), 1U);
}

}  // namespace
}  // namespace parley::load
