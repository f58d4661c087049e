// Tests when RateSchedule makes operations due, and from which time it measures their latency.
#include "load/rate_schedule.h"

#include <gtest/gtest.h>

namespace parley::load {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RateScheduleTest : public ::testing::Test {
 protected:
  const RateSchedule::Time start_ = RateSchedule::Time(seconds(1'000));
};

TEST_F(RateScheduleTest, OperationsAreDueAtFixedIntervals) {
  RateSchedule schedule(start_, 100);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(schedule.next_due(), start_ + milliseconds(10 * i));
    EXPECT_EQ(schedule.take(schedule.next_due()), start_ + milliseconds(10 * i));
  }
}

TEST_F(RateScheduleTest, LateOperationIsMeasuredFromItsDueTime) {
  RateSchedule schedule(start_, 100);
  const RateSchedule::Time late = start_ + seconds(1);
  int started = 0;
  for (; schedule.next_due() <= late; ++started) {
    EXPECT_EQ(schedule.take(late), started < 100 ? start_ + milliseconds(10 * started) : late);
  }
  EXPECT_EQ(started, 101) << "no send was skipped";
}

TEST_F(RateScheduleTest, TimerInaccuracyDoesNotCountAsLatency) {
  RateSchedule schedule(start_, 100);
  EXPECT_EQ(schedule.take(start_ + milliseconds(1)), start_ + milliseconds(1));
  EXPECT_EQ(schedule.next_due(), start_ + milliseconds(10)) << "later sends are not delayed";
}

TEST_F(RateScheduleTest, DoesNotDriftOverADay) {
  RateSchedule schedule(start_, 3);  // The interval is not a whole number of nanoseconds.
  for (int i = 0; i < 3 * 86'400; ++i) {
    (void)schedule.take(schedule.next_due());
  }
  EXPECT_EQ(schedule.next_due(), start_ + std::chrono::hours(24));
}

}  // namespace
}  // namespace parley::load
