// Tests the parser of Retry-After headers.
#include "outbound/retry_after.h"

#include <gtest/gtest.h>

namespace parley::outbound {
namespace {

TEST(RetryAfter, IsBounded) {
  constexpr std::int64_t kNow_s = 1'800'000'000;  // 2027-01-15 08:00:00 UTC
  EXPECT_EQ(parse_retry_after("120", kNow_s), 120);
  EXPECT_EQ(parse_retry_after("999999999", kNow_s), 8 * 86'400);
  EXPECT_EQ(parse_retry_after("99999999999999999999", kNow_s), 8 * 86'400);
  for (const char* const header :
       {"", "-5", "-99999999999999999999", "soon", "Thu, 01 Jan 2026 00:00:00 GMT"}) {
    EXPECT_EQ(parse_retry_after(header, kNow_s), 0) << header;
  }
}

}  // namespace
}  // namespace parley::outbound
