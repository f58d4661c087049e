// Tests normalize_text(), which converts text files from other systems to UTF-8 with Unix line endings.
#include "base/text/normalize_text.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace parley::base {
namespace {

using std::string_view_literals::operator""sv;

TEST(NormalizeText, StripsByteOrderMarkAndNormalizesLineEndings) {
  EXPECT_EQ(normalize_text("\xef\xbb\xbf"
                           "Dear Bob,\r\nat six.\r\n"),
            "Dear Bob,\nat six.\n");
  EXPECT_EQ(normalize_text("old\rMac\n\r\n"), "old\nMac\n\n");
  EXPECT_EQ(normalize_text("as it is \u00fc\t\n"), "as it is \u00fc\t\n");
}

TEST(NormalizeText, DecodesUtf16WithByteOrderMark) {
  EXPECT_EQ(normalize_text("\xff\xfeG\0r\0\xfc\0\x16\x4e\x3d\xd8\x00\xde\r\0\n\0"sv),
            "Gr\u00fc\u4e16\U0001f600\n");
  EXPECT_EQ(normalize_text("\xfe\xff\0G\0r\0\xfc\x4e\x16\xd8\x3d\xde\x00\0\r\0\n"sv),
            "Gr\u00fc\u4e16\U0001f600\n");
}

TEST(NormalizeText, LeavesInvalidUtf16Unchanged) {
  for (const std::string_view bytes :
       {"\xff\xfeG"sv, "\xff\xfe\x3d\xd8"sv, "\xff\xfe\x00\xde"sv, "\xff\xfe\x3d\xd8G\0"sv}) {
    EXPECT_EQ(normalize_text(bytes), bytes);
  }
}

}  // namespace
}  // namespace parley::base
