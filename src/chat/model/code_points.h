// Helpers that treat UTF-8 text as a sequence of Unicode code points. Private to chat.
#pragma once

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace parley::chat {

using CodePoint = utf8proc_int32_t;
using CodePoints = std::vector<CodePoint>;

// Options for decode_utf8(): apply compatibility decomposition (NFKD) and case folding, and drop invisible
// characters.
inline constexpr unsigned kFoldingOptions =
    UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;

// Returns an empty list if `text` is not valid UTF-8.
[[nodiscard]] inline CodePoints decode_utf8(std::string_view text, unsigned options = 0) {
  CodePoints chars(text.size());
  for (bool fits = false; !fits;) {
    // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): a set of flags
    const auto flags = static_cast<utf8proc_option_t>(options);
    const auto count = utf8proc_decompose(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                          std::ssize(text), chars.data(), std::ssize(chars), flags);
    fits = count <= std::ssize(chars);
    chars.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  }
  return chars;
}

inline void append_utf8(std::string& out, CodePoint c) {
  std::array<utf8proc_uint8_t, 4> bytes{};
  out.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(c, bytes.data()));
}

// Appends a space, unless `out` is empty or already ends with a space.
inline void end_word(std::string& out) {
  if (!out.empty() && out.back() != ' ') {
    out.push_back(' ');
  }
}

// Returns true if `c` lies in one of the ranges. Each range includes both of its ends.
[[nodiscard]] inline bool is_in_ranges(CodePoint c,
                                       std::initializer_list<std::pair<CodePoint, CodePoint>> ranges) {
  return std::ranges::any_of(ranges, [c](auto range) { return c >= range.first && c <= range.second; });
}

[[nodiscard]] inline bool is_pictograph(CodePoint c) {
  return utf8proc_category(c) == UTF8PROC_CATEGORY_SO || is_in_ranges(c, {{0x1f000, 0x1faff}});
}

}  // namespace parley::chat
