// Tests when RateSchedule makes operations due, and from which time it measures their latency.
#include "load/rate_schedule.h"

#include <gtest/gtest.h>

namespace parley::load {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class Pacing : public ::testing::Test {
 protected:
  const Pace::Time start_ = Pace::Time(seconds(1'000));
};

TEST_F(Pacing, OperationsAreDueAtFixedIntervals) {
  Pace pace(start_, 100);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(pace.next(), start_ + milliseconds(10 * i));
    EXPECT_EQ(pace.take(pace.next()), start_ + milliseconds(10 * i));
  }
}

TEST_F(Pacing, LateOperationIsMeasuredFromItsDueTime) {
  Pace pace(start_, 100);
  const Pace::Time late = start_ + seconds(1);
  int begun = 0;
  for (; pace.next() <= late; ++begun) {
    EXPECT_EQ(pace.take(late), begun < 100 ? start_ + milliseconds(10 * begun) : late);
  }
  EXPECT_EQ(begun, 101) << "none was left out";
}

TEST_F(Pacing, TimerInaccuracyDoesNotCountAsLatency) {
  Pace pace(start_, 100);
  EXPECT_EQ(pace.take(start_ + milliseconds(1)), start_ + milliseconds(1));
  EXPECT_EQ(pace.next(), start_ + milliseconds(10)) << "nor does it slow the rest down";
}

TEST_F(Pacing, DoesNotDriftOverADay) {
  Pace pace(start_, 3);  // The interval is not a whole number of nanoseconds.
  for (int i = 0; i < 3 * 86'400; ++i) {
    (void)pace.take(pace.next());
  }
  EXPECT_EQ(pace.next(), start_ + std::chrono::hours(24));
}

}  // namespace
}  // namespace parley::load
