// Tests the value parsers for message ids, daily periods, lists of addresses, URLs, slash commands and rate
// limits.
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

TEST(ValueParsers, RateLimitIsANumberWithAnOptionalBurstOrOff) {
  std::optional<SendRate> rate;
  const ValueParser parse = send_rate_into(rate);
  for (const auto& [word, expected] :
       {std::pair("600", SendRate{.per_minute = 600, .burst = 600}),
        std::pair(" 60 / 1000000\r\n", SendRate{.per_minute = 60, .burst = 1'000'000}),
        std::pair("Off", SendRate())}) {
    EXPECT_EQ(error_from(parse(word)), "");
    EXPECT_EQ(rate, expected) << word;
  }
  for (const char* const word : {"", "0", "-1", "1.5", "5/", "/5", "5/0", "1/2/3", "1000001", "60/min"}) {
    EXPECT_THAT(error_from(parse(word)), HasSubstr("use N, N/BURST or off")) << word;
  }
}

TEST(ValueParsers, SlashCommandNameMayHaveItsSlashAndCapitals) {
  std::string name;
  const ValueParser parse = slash_command_name_into(name);
  EXPECT_EQ(error_from(parse(" /Deploy-2 ")), "");
  EXPECT_EQ(name, "deploy-2");
  for (const std::string& word :
       std::vector<std::string>{"", "/", "//a", "2fa", "a b", "é", std::string(33, 'a')}) {
    EXPECT_THAT(error_from(parse(word)), HasSubstr("must begin with a letter")) << word;
  }
}

TEST(ValueParsers, HookUrlNeedsHttpsAndIsNotQuotedInErrors) {
  std::optional<std::string> url;
  const ValueParser parse = https_url_into(url);
  EXPECT_EQ(error_from(parse(" https://example.org/Path\n")), "");
  EXPECT_EQ(url, "https://example.org/Path");
  EXPECT_EQ(error_from(parse("http://example.org/secret")), "the URL must begin with https://");
  EXPECT_EQ(error_from(parse("https://example.org/\xff")), "the URL is not UTF-8");
}

}  // namespace
}  // namespace parley::cli
