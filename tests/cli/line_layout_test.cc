// Tests how the input line of `parley chat` is laid out over the rows of a terminal.
#include "cli/terminal/line_layout.h"

#include <gtest/gtest.h>

#include "cli/process/utf8_locale.h"

namespace parley::cli {
namespace {

class TypedLineTest : public ::testing::Test {
 protected:
  TypedLineTest() { use_utf8(); }

  static void expect(const std::string& text, std::size_t rows, bool is_full) {
    const TypedLine line = lay_out_line("> ", text, 10);
    EXPECT_EQ(line.rows, rows) << text;
    EXPECT_EQ(line.is_full, is_full) << text;
  }
};

TEST_F(TypedLineTest, WrapsWhereTheTerminalWraps) {
  expect("", 0, false);
  expect("1234567", 0, false);
  expect("12345678", 0, true);
  expect("123456789", 1, false);
  expect("1234567\u4e16", 1, false);  // A double-width character does not fit in one column.
  expect("e\u0301e\u0301e\u0301e\u0301e\u0301e\u0301e\u0301", 0, false);
  expect("\U0001f469\u200d\U0001f680\U0001f469\u200d\U0001f680\U0001f469\u200d\U0001f680 ", 0, false);
  expect("1\n2", 1, false);
  expect("1\t9", 0, false);
}

TEST_F(TypedLineTest, ReturnsTextOfRowRange) {
  const TypedLine line = lay_out_line("> ", "1234567890abcd\nlast", 10);
  EXPECT_EQ(line.rows_from(0, 0), "> 12345678");
  EXPECT_EQ(line.rows_from(0, 1), "> 1234567890abcd");
  EXPECT_EQ(line.rows_from(1, 2), "90abcd\r\nlast");
  EXPECT_EQ(line.rows_from(2, 9), "last");
}

TEST_F(TypedLineTest, ShowsControlCharactersInCaretNotation) {
  EXPECT_EQ(lay_out_line("", "a\tb\x1b[2J\x7f", 80).shown, "a       b^[[2J^?");
  EXPECT_EQ(lay_out_line("\1\x1b[6 q\2> ", "x", 80).shown, "\x1b[6 q> x");
  EXPECT_EQ(lay_out_line("", "1\n2", 80).shown, "1\r\n2");
}

}  // namespace
}  // namespace parley::cli
