// These rules define where a URL starts and ends in a message's text.
//
// The code that finds mentions ignores an "@" inside a URL. The code that escapes mentions in webhook text
// relies on that, and leaves such an "@" unescaped. If the two disagreed about what is part of a URL, an
// unescaped "@" could become a mention. Both must therefore use these rules.
//
// web/src/ui/text/references.ts has the web app's copy of the rules.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/text/ascii_case.h"

namespace parley::base {

// Decodes the UTF-8 character that starts at `text[at]`. Returns 0 at the end of the text and in the middle
// of a character. Also returns 0 for characters above U+FFFF, which no rule of Parley's Markdown refers to.
[[nodiscard]] constexpr char32_t code_point_at(std::string_view text, std::size_t at) {
  const auto byte = [&](std::size_t offset) -> char32_t {
    return at + offset < text.size() ? static_cast<unsigned char>(text[at + offset]) : 0U;
  };
  if (byte(0) < 0x80U) {
    return byte(0);
  }
  if ((byte(0) & 0xe0U) == 0xc0U) {
    return ((byte(0) & 0x1fU) << 6U) | (byte(1) & 0x3fU);
  }
  if ((byte(0) & 0xf0U) == 0xe0U) {
    return ((byte(0) & 0x0fU) << 12U) | ((byte(1) & 0x3fU) << 6U) | (byte(2) & 0x3fU);
  }
  return 0;
}

[[nodiscard]] constexpr bool starts_with_web_scheme(std::string_view text) {
  return starts_with_ignoring_case(text, "https://") || starts_with_ignoring_case(text, "http://");
}

// Whether `text` starts with one of the URL schemes that Parley shows as links.
[[nodiscard]] constexpr bool starts_with_link_scheme(std::string_view text) {
  return starts_with_web_scheme(text) || starts_with_ignoring_case(text, "mailto:");
}

// Whether `text` starts with the "](" that separates a named link's label from its destination.
[[nodiscard]] constexpr bool starts_with_end_of_label(std::string_view text) {
  return text.starts_with("](") && starts_with_link_scheme(text.substr(2));
}

// Whether a URL continues with the byte `text[at]`, given that the previous byte belongs to the URL. The
// characters that end a URL are mainly spaces, control characters, double quotation marks, angle brackets,
// and CJK and Arabic punctuation. A "|" also ends a URL, because it may be the end of a table cell.
[[nodiscard]] inline bool continues_url(std::string_view text, std::size_t at) {
  static constexpr auto kEndingRanges = std::to_array<std::pair<char32_t, char32_t>>({
      {0x01, 0x20},     {'"', '"'},       {'<', '<'},       {'>', '>'},       {'`', '`'},
      {'|', '|'},       {0x7f, 0xa0},     {0xab, 0xab},     {0xbb, 0xbb},     {0x60c, 0x60c},
      {0x61b, 0x61b},   {0x2000, 0x200b}, {0x200e, 0x200f}, {0x201c, 0x201e}, {0x2026, 0x202f},
      {0x2066, 0x2069}, {0x3000, 0x3004}, {0x3008, 0x303f}, {0xff01, 0xff0f}, {0xff1a, 0xff1f},
  });
  const char32_t c = code_point_at(text, at);
  return std::ranges::none_of(kEndingRanges,
                              [c](auto range) { return c >= range.first && c <= range.second; });
}

}  // namespace parley::base
