// Computes how the input line wraps over the rows of a terminal. readline cannot be used for this: it adds up
// the widths of single characters, but terminals display a joined emoji sequence as one glyph.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace parley::cli {

struct LineLayout {
  std::string text;               // The bytes to print.
  std::size_t last_row = 0;       // The index of the last row, which is zero if there is only one row.
  bool is_last_row_full = false;  // The last row is full, so the next character would start a new row.
  std::vector<std::size_t> row_offsets = {0};  // The offset in `text` at which each row starts.

  // Returns the index of the row that contains the byte at `offset` in `text`.
  [[nodiscard]] std::size_t row_at(std::size_t offset) const;
  // Returns the text of the rows `first` to `last` inclusive, without the line break that ends row `last`.
  [[nodiscard]] std::string_view text_of_rows(std::size_t first, std::size_t last) const;
};

// Lays out `prompt` followed by `input`, starting in the first column. A newline starts a new row, a tab is
// shown as spaces, and other ASCII control characters are shown in caret notation (^G). As in readline, the
// parts of the prompt between \1 and \2 are terminal sequences of zero width. Requires a UTF-8 locale.
[[nodiscard]] LineLayout lay_out_line(std::string_view prompt, std::string_view input, std::size_t columns);

}  // namespace parley::cli
