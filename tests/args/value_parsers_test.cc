// Tests the general value parsers.
#include "args/value_parsers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::args {
namespace {

using ::testing::ElementsAre;

std::string error_from(const ParseStatus& status) { return status ? "" : status.error(); }

TEST(ValueParsers, IntegerMustBeWithinItsRange) {
  int number = 0;
  const ValueParser parse = integer_into(number, 2, 7);
  EXPECT_EQ(error_from(parse("2")), "");
  EXPECT_EQ(error_from(parse(" 7\r")), "");
  for (const std::string text : {"1", "8", "-3", "+3", "03", "3.0", "3x", "", "4294967299"}) {
    EXPECT_EQ(error_from(parse(text)), "\"" + text + "\" is not a whole number from 2 to 7");
  }
  EXPECT_EQ(number, 7);
}

TEST(ValueParsers, CountHasNoMaximumInItsMessages) {
  std::uint64_t count = 0;
  const ValueParser parse = count_into(count);
  EXPECT_EQ(error_from(parse("0")), "\"0\" is not a whole number of at least 1");
  EXPECT_EQ(error_from(parse("9223372036854775808")), "9223372036854775808 is too large");
  EXPECT_EQ(error_from(parse("9223372036854775807")), "");
  EXPECT_EQ(count, 9223372036854775807U);
}

TEST(ValueParsers, ListChecksEveryItem) {
  std::vector<int> numbers;
  const ValueParser parse = integers_into(numbers, 1, 9);
  EXPECT_EQ(error_from(parse("1, 2,,3")), "");
  EXPECT_THAT(numbers, ElementsAre(1, 2, 3));
  EXPECT_EQ(error_from(parse("4,x")), "\"x\" is not a whole number from 1 to 9");
  EXPECT_EQ(error_from(parse(" , ")), "\"\" is not a whole number from 1 to 9");
}

TEST(ValueParsers, ChoiceListsTheAlternatives) {
  std::string color;
  const ValueParser parse = choice_into(color, {"red", "green"});
  EXPECT_EQ(error_from(parse("green")), "");
  EXPECT_EQ(error_from(parse("gree")), "\"gree\" is not one of red, green");
  EXPECT_EQ(color, "green");
}

TEST(ValueParsers, SizeMayHaveADecimalOrBinaryUnit) {
  std::optional<std::uint64_t> size_bytes;
  const ValueParser parse = size_into(size_bytes);
  EXPECT_EQ(error_from(parse("1.5 MB")), "");
  EXPECT_EQ(size_bytes, 1'500'000U);
  EXPECT_EQ(error_from(parse("2KiB")), "");
  EXPECT_EQ(size_bytes, 2'048U);
  EXPECT_EQ(error_from(parse("big")), "\"big\" is not a size such as 200MB or 1.5GB");
}

}  // namespace
}  // namespace parley::args
