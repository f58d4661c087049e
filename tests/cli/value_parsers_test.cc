// Tests the value parsers for message ids, periods and lists of addresses.
#include "cli/args/value_parsers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/args/time_parsers.h"

namespace parley::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string error_from(const ParseStatus& status) { return status ? "" : status.error(); }

TEST(ValueParsers, AcceptsIdsWithBracketsAndCommas) {
  std::vector<std::uint64_t> ids;
  const ValueParser parse = ids_into(ids);
  for (const char* const word : {"[12]", "15,", "16, 17", "18"}) {
    EXPECT_EQ(error_from(parse(word)), "");
  }
  EXPECT_THAT(ids, ElementsAre(12, 15, 16, 17, 18));
  EXPECT_THAT(error_from(parse("[]")), HasSubstr("\"[]\" is not a whole number"));
  EXPECT_THAT(error_from(parse("")), HasSubstr("\"\" is not a whole number"));
}

TEST(ValueParsers, DailyPeriodNeedsTwoDifferentTimes) {
  std::optional<DailyPeriod> period;
  const ValueParser parse = daily_period_into(period);
  ASSERT_EQ(error_from(parse(" 9:05 - 24:00\r\n")), "");
  EXPECT_EQ(std::pair(period->start_minute, period->end_minute), std::pair(545U, 0U));
  for (const char* const word : {"", "22", "22-", "-7", "25-7", "22:60-7", "22-7-8", "10pm-7am"}) {
    EXPECT_THAT(error_from(parse(word)), HasSubstr("two times of day")) << word;
  }
  EXPECT_THAT(error_from(parse("0-24")), HasSubstr("must not end"));
}

TEST(ValueParsers, ServerListMayContainSpaces) {
  std::vector<std::string> servers;
  const ValueParser parse = addresses_into(servers);
  EXPECT_EQ(error_from(parse("a:1, b:2")), "");
  EXPECT_EQ(error_from(parse(" [::1]:3 ")), "");
  EXPECT_THAT(servers, ElementsAre("a:1", "b:2", "[::1]:3"));
  EXPECT_THAT(error_from(parse("a b:1")), HasSubstr("an address must not contain spaces: \"a b:1\""));
  EXPECT_THAT(error_from(parse(" ")), HasSubstr("an address is missing"));
}

}  // namespace
}  // namespace parley::cli
