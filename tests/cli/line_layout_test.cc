// Tests how the input line of `parley chat` is laid out over the rows of a terminal.
#include "cli/terminal/line_layout.h"

#include <gtest/gtest.h>

#include "cli/process/utf8_locale.h"

namespace parley::cli {
namespace {

class LineLayoutTest : public ::testing::Test {
 protected:
  LineLayoutTest() { use_utf8(); }

  static void expect_layout(const std::string& text, std::size_t rows, bool is_full) {
    const LineLayout line = lay_out_line("> ", text, 10);
    EXPECT_EQ(line.last_row, rows) << text;
    EXPECT_EQ(line.is_last_row_full, is_full) << text;
  }
};

TEST_F(LineLayoutTest, WrapsWhereTheTerminalWraps) {
  expect_layout("", 0, false);
  expect_layout("1234567", 0, false);
  expect_layout("12345678", 0, true);
  expect_layout("123456789", 1, false);
  // The double-width character does not fit into the one column that is left, so the line wraps.
  expect_layout("1234567\u4e16", 1, false);
  expect_layout("e\u0301e\u0301e\u0301e\u0301e\u0301e\u0301e\u0301", 0, false);
  expect_layout("\U0001f469\u200d\U0001f680\U0001f469\u200d\U0001f680\U0001f469\u200d\U0001f680 ", 0, false);
  expect_layout("1\n2", 1, false);
  expect_layout("1\t9", 0, false);
}

TEST_F(LineLayoutTest, ReturnsTextOfRowRange) {
  const LineLayout line = lay_out_line("> ", "1234567890abcd\nlast", 10);
  EXPECT_EQ(line.text_of_rows(0, 0), "> 12345678");
  EXPECT_EQ(line.text_of_rows(0, 1), "> 1234567890abcd");
  EXPECT_EQ(line.text_of_rows(1, 2), "90abcd\r\nlast");
  EXPECT_EQ(line.text_of_rows(2, 9), "last");
}

TEST_F(LineLayoutTest, ShowsControlCharactersInCaretNotation) {
  EXPECT_EQ(lay_out_line("", "a\tb\x1b[2J\x7f", 80).text, "a       b^[[2J^?");
  EXPECT_EQ(lay_out_line("\1\x1b[6 q\2> ", "x", 80).text, "\x1b[6 q> x");
  EXPECT_EQ(lay_out_line("", "1\n2", 80).text, "1\r\n2");
}

}  // namespace
}  // namespace parley::cli
