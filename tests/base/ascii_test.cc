#include "base/text/ascii.h"

#include <gtest/gtest.h>

#include <locale>

namespace parley::base {
namespace {

TEST(Ascii, ClassifiesEveryByteAsTheClassicLocaleDoes) {
  const std::locale& classic = std::locale::classic();
  for (int byte = 0; byte < 256; ++byte) {
    const auto c = static_cast<char>(byte);
    EXPECT_EQ(is_ascii_digit(c), std::isdigit(c, classic)) << byte;
    EXPECT_EQ(is_ascii_letter(c), std::isalpha(c, classic)) << byte;
    EXPECT_EQ(is_ascii_alphanumeric(c), std::isalnum(c, classic)) << byte;
    EXPECT_EQ(is_visible_ascii({&c, 1}), std::isgraph(c, classic)) << byte;
  }
}

TEST(Ascii, AllowsOnlyTheListedCharactersBesideLettersAndDigits) {
  EXPECT_TRUE(has_only_alphanumerics_and(".-", "Chat-2.example"));
  EXPECT_FALSE(has_only_alphanumerics_and(".-", "chat_2"));
  EXPECT_FALSE(has_only_alphanumerics_and(".-", "café"));
  EXPECT_FALSE(has_only_alphanumerics_and(".-", std::string_view("a\0b", 3)));
}

}  // namespace
}  // namespace parley::base
