// Tests how often MaintenanceThrottle lets the leader propose a maintenance command.
#include "node/core/maintenance_throttle.h"

#include <gtest/gtest.h>

namespace parley::node::testing {
namespace {

using std::chrono::milliseconds;

SteadyTime steady_time_at_ms(std::int64_t ms) { return SteadyTime(milliseconds(ms)); }

// Rule 9: maintenance gives way to client writes, but constant load must not starve it.
TEST(MaintenanceThrottle, AllowsStepsImmediatelyWhenIdleAndOncePerSecondUnderLoad) {
  MaintenanceThrottle throttle;
  throttle.on_proposed(steady_time_at_ms(10'000));
  EXPECT_TRUE(throttle.may_propose(true, steady_time_at_ms(10'001))) << "no client is waiting";
  EXPECT_FALSE(throttle.may_propose(false, steady_time_at_ms(10'999)));
  EXPECT_TRUE(throttle.may_propose(false, steady_time_at_ms(11'000)));
  throttle.on_proposed(steady_time_at_ms(11'000));
  EXPECT_FALSE(throttle.may_propose(false, steady_time_at_ms(11'500)));
}

TEST(MaintenanceThrottle, AllowsUrgentStepsTwentyTimesPerSecondUnderLoad) {
  MaintenanceThrottle throttle;
  throttle.on_proposed(steady_time_at_ms(10'000));
  EXPECT_FALSE(throttle.may_propose_urgent(steady_time_at_ms(10'049)));
  EXPECT_TRUE(throttle.may_propose_urgent(steady_time_at_ms(10'050)));
}

}  // namespace
}  // namespace parley::node::testing
