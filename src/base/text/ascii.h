// Classifies ASCII characters. Unlike the C library's functions, these ignore the user's locale, and return
// false for every byte of a non-ASCII character.
#pragma once

#include <algorithm>
#include <string_view>

namespace parley::base {

[[nodiscard]] constexpr bool is_ascii_digit(char c) { return c >= '0' && c <= '9'; }

[[nodiscard]] constexpr bool is_ascii_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

[[nodiscard]] constexpr bool is_ascii_alphanumeric(char c) { return is_ascii_letter(c) || is_ascii_digit(c); }

// Returns true if `c` can be part of an account's name as people type it, for example in a mention. Capital
// letters count, because names are case-insensitive.
[[nodiscard]] constexpr bool is_account_name_character(char c) {
  return is_ascii_alphanumeric(c) || c == '.' || c == '_' || c == '-';
}

// Returns true if every byte of `text` is an ASCII letter, a digit, or one of `others`.
[[nodiscard]] constexpr bool has_only_alphanumerics_and(std::string_view others, std::string_view text) {
  return std::ranges::all_of(text,
                             [others](char c) { return is_ascii_alphanumeric(c) || others.contains(c); });
}

// Returns true if `text` has only ASCII letters, digits and punctuation, and no spaces.
[[nodiscard]] constexpr bool is_visible_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace parley::base
