// Tests the lookup of time zones by names that users have chosen.
#include "base/time_zone.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <cstddef>
#include <string>

namespace parley::base {
namespace {

TEST(TimeZone, AcceptsOnlyThePlainNamesOfZones) {
  EXPECT_EQ(minute_of_day("UTC", 0), 0U);
  EXPECT_EQ(minute_of_day("Asia/Tokyo", 0), 9U * 60);
  for (const char* const name :
       {"", "Asia", "Asia/Tokyo/", "Asia//Tokyo", "Asia/./Tokyo", "file:Asia/Tokyo"}) {
    EXPECT_FALSE(minute_of_day(name, 0).has_value()) << name;
  }
}

TEST(TimeZone, KeepsNoMemoryForUnknownNames) {
  constexpr std::size_t kNames = 2'000;
  const std::size_t before_bytes = ::mallinfo2().uordblks;
  for (std::size_t number = 0; number < kNames; ++number) {
    ASSERT_FALSE(minute_of_day("Nowhere/" + std::to_string(number), 0).has_value());
  }
  // Allow 16 bytes per name for the allocator's caches. Storing a name would take more than 64 bytes.
  EXPECT_LT(::mallinfo2().uordblks, before_bytes + 16 * kNames);
}

}  // namespace
}  // namespace parley::base
