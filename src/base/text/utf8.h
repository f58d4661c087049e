// Functions that find the boundaries of characters in UTF-8 text. They do not check that the text is valid.
// A "character" is a Unicode code point.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace parley::base {

// Returns true for a byte that follows the first byte of a character.
[[nodiscard]] constexpr bool is_continuation_byte(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
}

[[nodiscard]] constexpr std::size_t count_characters(std::string_view text) {
  return text.size() - static_cast<std::size_t>(std::ranges::count_if(text, is_continuation_byte));
}

// Returns the longest prefix of `text` that has at most `max_bytes` and does not end inside a character. The
// state machine uses this function to shorten the text of a quoted message, and must behave the same in every
// release. This function's results must therefore never change.
[[nodiscard]] constexpr std::string_view prefix_of_whole_characters(std::string_view text,
                                                                    std::size_t max_bytes) {
  if (text.size() <= max_bytes) {
    return text;
  }
  std::size_t end = max_bytes;
  while (end > 0 && is_continuation_byte(text[end])) {
    --end;
  }
  return text.substr(0, end);
}

}  // namespace parley::base
