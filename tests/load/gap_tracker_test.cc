// Tests how GapTracker measures the periods in which no operation was acknowledged.
#include "load/gap_tracker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::load {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

GapTracker::Time moment(int ms) { return GapTracker::Time(std::chrono::seconds(100) + milliseconds(ms)); }

TEST(GapTracker, FindsLongestGapIncludingOngoingOne) {
  GapTracker gaps(moment(0));
  gaps.on_due(moment(0));
  EXPECT_EQ(gaps.longest(moment(7)), milliseconds(7)) << "nothing has been acknowledged yet";
  gaps.on_acknowledged(moment(10), true);
  gaps.on_acknowledged(moment(12), true);
  EXPECT_EQ(gaps.longest(moment(12)), milliseconds(10));
  EXPECT_EQ(gaps.longest(moment(40)), milliseconds(28)) << "the gap is still open";
  gaps.on_acknowledged(moment(50), true);
  EXPECT_EQ(gaps.longest(moment(51)), milliseconds(38));
}

TEST(GapTracker, ReturnsEachLongGapOnce) {
  GapTracker gaps(moment(0), milliseconds(5));
  for (const int ms : {4, 9, 10, 20}) {
    gaps.on_acknowledged(moment(ms), true);
  }
  EXPECT_THAT(gaps.take_long_gaps(), ElementsAre(Gap{moment(4), moment(9)}, Gap{moment(10), moment(20)}));
  EXPECT_THAT(gaps.take_long_gaps(), IsEmpty());
}

// A load of one operation per second must not be reported as a series of one-second outages.
TEST(GapTracker, IdleTimeIsNotAGap) {
  GapTracker gaps(moment(0), milliseconds(50));
  EXPECT_EQ(gaps.longest(moment(900)), milliseconds(0));
  gaps.on_due(moment(1'000));
  gaps.on_acknowledged(moment(1'007), false);
  EXPECT_EQ(gaps.current_gap(moment(1'900)).length(), milliseconds(0));
  gaps.on_due(moment(2'000));
  gaps.on_due(moment(3'000));  // The gap that began at 2,000 ms stays open.
  gaps.on_acknowledged(moment(3'010), false);
  EXPECT_EQ(gaps.longest(moment(4'000)), milliseconds(1'010));
  EXPECT_THAT(gaps.take_long_gaps(), ElementsAre(Gap{moment(2'000), moment(3'010)}));
}

}  // namespace
}  // namespace parley::load
