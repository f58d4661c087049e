// Converts and compares the case of ASCII letters. All other bytes stay unchanged, so UTF-8 text stays valid.
//
// Use these functions for keywords, host names and headers. The C library's functions follow the user's
// locale, and in a Turkish locale, "I" is not the upper case of "i".
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace parley::base {

[[nodiscard]] constexpr char to_lower_ascii(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

[[nodiscard]] constexpr char to_upper_ascii(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

[[nodiscard]] inline std::string to_lower_ascii(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(), [](char c) { return to_lower_ascii(c); });
  return lower;
}

[[nodiscard]] inline std::string to_upper_ascii(std::string_view text) {
  std::string upper(text);
  std::ranges::transform(upper, upper.begin(), [](char c) { return to_upper_ascii(c); });
  return upper;
}

[[nodiscard]] constexpr bool equals_ignoring_case(std::string_view one, std::string_view other) {
  return std::ranges::equal(one, other,
                            [](char a, char b) { return to_lower_ascii(a) == to_lower_ascii(b); });
}

[[nodiscard]] constexpr bool starts_with_ignoring_case(std::string_view text, std::string_view prefix) {
  return equals_ignoring_case(text.substr(0, prefix.size()), prefix);
}

}  // namespace parley::base
