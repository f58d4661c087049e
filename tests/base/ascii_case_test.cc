// Tests the functions that convert and compare the case of ASCII letters.
#include "base/text/ascii_case.h"

#include <gtest/gtest.h>

namespace parley::base {
namespace {

TEST(AsciiCase, ConvertsOnlyAsciiLetters) {
  // The punctuation marks are the characters directly before and after the two ranges of letters.
  EXPECT_EQ(to_lower_ascii("@AZ[`az{ Éé"), "@az[`az{ Éé");
  EXPECT_EQ(to_upper_ascii("@AZ[`az{ Éé"), "@AZ[`AZ{ Éé");
}

TEST(AsciiCase, ComparisonsIgnoreTheCaseOfBothArguments) {
  EXPECT_TRUE(equals_ignoring_case("Zone", "zONE"));
  EXPECT_FALSE(equals_ignoring_case("zone", "zones"));
  EXPECT_TRUE(starts_with_ignoring_case("Zones", "zONE"));
  EXPECT_FALSE(starts_with_ignoring_case("zone", "zones"));
}

}  // namespace
}  // namespace parley::base
