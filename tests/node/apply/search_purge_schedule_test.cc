// Tests when the searcher may purge deleted words from the search index.
#include "node/apply/search_purge_schedule.h"

#include <gtest/gtest.h>

#include <chrono>

namespace parley::node {
namespace {

TEST(SearchPurgeSchedule, PausesAfterEachPassInProportionToItsCostAndAtMostFifteenSeconds) {
  using std::chrono::milliseconds;
  const auto at_ms = [](int ms) { return SearchPurgeSchedule::Clock::time_point(milliseconds(ms)); };
  SearchPurgeSchedule schedule;
  EXPECT_TRUE(schedule.is_due(at_ms(0)));
  schedule.on_step(at_ms(0), at_ms(5'000), true);
  EXPECT_TRUE(schedule.is_due(at_ms(5'000))) << "a pass does not pause between its shards";
  schedule.on_step(at_ms(5'000), at_ms(5'010), false);
  EXPECT_FALSE(schedule.is_due(at_ms(20'009)));
  EXPECT_TRUE(schedule.is_due(at_ms(20'010)));
  schedule.on_step(at_ms(40'000), at_ms(40'010), false);
  EXPECT_FALSE(schedule.is_due(at_ms(40'509)));
  EXPECT_TRUE(schedule.is_due(at_ms(40'510)));
}

}  // namespace
}  // namespace parley::node
