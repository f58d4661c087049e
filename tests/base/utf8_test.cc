// Tests the functions that count UTF-8 characters and that cut text between two characters.
#include "base/text/utf8.h"

#include <gtest/gtest.h>

#include <array>

namespace parley::base {
namespace {

// The four characters have one, two, three and four bytes.
constexpr std::string_view kEveryLength = "aé€😀";

TEST(Utf8, CountsCharactersAndNotBytes) {
  EXPECT_EQ(count_characters(kEveryLength), 4U);
  EXPECT_EQ(count_characters(""), 0U);
}

TEST(Utf8, APrefixNeverEndsInsideACharacter) {
  constexpr std::array<std::size_t, 12> kPrefixBytesByLimit = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10};
  for (std::size_t limit = 0; limit < kPrefixBytesByLimit.size(); ++limit) {
    EXPECT_EQ(prefix_of_whole_characters(kEveryLength, limit),
              kEveryLength.substr(0, kPrefixBytesByLimit.at(limit)));
  }
  EXPECT_EQ(prefix_of_whole_characters("\x80\x80\x80", 2), "") << "the text has no first byte of a character";
}

}  // namespace
}  // namespace parley::base
