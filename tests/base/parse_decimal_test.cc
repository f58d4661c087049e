#include "base/text/parse_decimal.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace parley::base {
namespace {

TEST(ParseDecimal, AcceptsExactlyTheRangeOfTheType) {
  EXPECT_EQ(parse_decimal<std::uint16_t>("065535"), 65'535);
  EXPECT_EQ(parse_decimal<std::uint16_t>("65536"), std::nullopt);
  EXPECT_EQ(parse_decimal<std::uint16_t>("-1"), std::nullopt);
  EXPECT_EQ(parse_decimal<std::int16_t>("-32768"), -32'768);
}

TEST(ParseDecimal, RejectsTextThatIsNotOnlyANumber) {
  for (const char* const text : {"", "-", "+1", " 1", "1 ", "1.0", "0x1"}) {
    EXPECT_EQ(parse_decimal<int>(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace parley::base
