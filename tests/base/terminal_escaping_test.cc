// Tests the escaping that makes untrusted text safe to print on a terminal.
#include "base/text/terminal_escaping.h"

#include <gtest/gtest.h>

namespace parley::base {
namespace {

TEST(TerminalEscaping, EscapesControlCharacters) {
  EXPECT_EQ(escape_line("\x1b[31mred\x1b[0m"), "\\x1b[31mred\\x1b[0m");
  EXPECT_EQ(escape_line("a\nb\rc\td\x7f"), "a\\nb\\rc\\td\\x7f");
  EXPECT_EQ(escape_line("\xc2\x9b"
                        "31m"),
            "\\x9b31m")
      << "the C1 form of ESC [";
  EXPECT_EQ(escape_line("a\xe2\x80\xae"
                        "b"),
            "a\\u{202e}b");
  EXPECT_EQ(escape_line("\xe2\x81\xa6"), "\\u{2066}");
  EXPECT_EQ(escape_line("\xf3\xa0\x80\x81"), "\\u{e0001}");
  EXPECT_EQ(escape_line(std::string_view("\0", 1)), "\\x00");
}

TEST(TerminalEscaping, LeavesOrdinaryTextUnchanged) {
  const std::string text =
      "Grüße, 世界, می\u200cخواهم, \xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x9a\x80, שלום \\ \"";
  EXPECT_EQ(escape_line(text), text);
}

TEST(TerminalEscaping, EscapesInvalidUtf8) {
  EXPECT_EQ(escape_line("\xff\xc3"), "\\xff\\xc3");
  EXPECT_EQ(escape_line("\xc0\x9b"), "\\xc0\\x9b") << "overlong";
  EXPECT_EQ(escape_line("\xed\xa0\x80"), "\\xed\\xa0\\x80") << "surrogate";
}

TEST(TerminalEscaping, IndentsContinuationLinesSoTheyCannotForgeOutput) {
  EXPECT_EQ(escape_multiline("a\n[12] 2026-01-01 bob: b", "  "), "a\n  [12] 2026-01-01 bob: b");
  const std::string ordinary =
      "\U0001f3f4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f \u05e9\u05dc\u200f! "
      "Donau\u00adschiff \u200b";
  EXPECT_EQ(escape_multiline(ordinary, ""), ordinary);
  EXPECT_EQ(escape_multiline("a\u202eb", ""), "a\\u{202e}b") << "a bidirectional override is escaped";
  EXPECT_EQ(escape_multiline("a\r\nb\rc\v\u0085d\u2028e", "  "), "a\n  b\n  c\n  \n  d\n  e");
}

TEST(TerminalEscaping, InvisibleCharactersCountAsBlank) {
  for (const char* const blank : {"", " ", " \t \v", "\u00a0", "\u3000 \u2003", "\ufeff", "\u200b",
                                  "\u200d\ufe0f", "\u2060\u00ad", "\u3164", "\u2800 \u2800", "\x07"}) {
    EXPECT_TRUE(is_blank(blank)) << blank;
  }
  for (const char* const text : {" a ", "-", "\u00fc", "a\u200d", " \xff", "\xc2"}) {
    EXPECT_FALSE(is_blank(text)) << text;
  }
}

TEST(TerminalEscaping, PrefixEndsAtCharacterBoundary) {
  EXPECT_EQ(utf8_prefix("Gr\u00fc\u00dfe", 3), "Gr\u00fc");
  EXPECT_EQ(utf8_prefix("\u4e16\u754c", 5), "\u4e16\u754c");
  EXPECT_EQ(utf8_prefix("\xff\u754c", 1), "\xff");
  EXPECT_EQ(utf8_prefix("ab", 0), "");
}

TEST(TerminalEscaping, EscapedJsonKeepsItsMeaning) {
  EXPECT_EQ(escape_json("\"\xe2\x80\xae\xf3\xa0\x80\x81\""), "\"\\u202e\\udb40\\udc01\"");
}

TEST(TerminalEscaping, ConvertsInvalidUtf8ToValidUtf8) {
  EXPECT_TRUE(is_utf8(""));
  EXPECT_TRUE(is_utf8("Gr\u00fc\u00dfe, \u4e16\u754c \x1b\n"));
  for (const char* const bad : {"\xff", "a\xc3", "\xc0\x9b", "\xed\xa0\x80", "\xf4\x90\x80\x80"}) {
    EXPECT_FALSE(is_utf8(bad));
    EXPECT_TRUE(is_utf8(escape_invalid_utf8(bad)));
  }
  EXPECT_EQ(escape_invalid_utf8("\u00fc\xff\x1b\xc3"), "\u00fc\\xff\x1b\\xc3") << "nothing else is changed";
  EXPECT_EQ(escape_json("\"\xff\""), "\"\\ufffd\"") << "the output is still valid JSON";
}

}  // namespace
}  // namespace parley::base
