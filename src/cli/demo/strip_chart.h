// Pure functions that draw a scrolling bar chart as text: the bars, the labels above them and the time axis.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace parley::demo {

// Draws one bar, one character wide, for each count, and returns the `rows` lines, top first. Bar heights are
// in eighths of a row, and a nonzero count gets at least one eighth. A bar fills all rows if its count is
// `top` or more. `top` must be at least 1.
[[nodiscard]] std::vector<std::string> draw_bars(const std::vector<std::uint32_t>& counts, std::uint32_t top,
                                                 std::size_t rows);

struct Mark {
  std::size_t column = 0;
  std::string text;
};

// Returns `rows` lines of `width` characters that show "▼ text" at each mark's column. A mark goes into the
// first line in which it does not touch the previous mark. If there is no such line, it overwrites the end of
// the last line. The marks must be sorted by column and have ASCII texts.
[[nodiscard]] std::vector<std::string> draw_marks(const std::vector<Mark>& marks, std::size_t width,
                                                  std::size_t rows);

// Returns the time axis for `width` columns of 100 ms each, such as "|-8 s      |-6 s      ... now".
[[nodiscard]] std::string draw_time_axis(std::size_t width);

// Returns the width of UTF-8 text in terminal columns, assuming that each character is one column wide.
[[nodiscard]] std::size_t display_width(const std::string& text);
// Returns the first `width` characters.
[[nodiscard]] std::string truncate_to(const std::string& text, std::size_t width);
// Pads the text with spaces or truncates it, so that it has exactly `width` characters.
[[nodiscard]] std::string fit_to(const std::string& text, std::size_t width);

}  // namespace parley::demo
