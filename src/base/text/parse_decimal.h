// Parses decimal integers.
#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string_view>
#include <system_error>

namespace parley::base {

// Returns nullopt unless the whole text is a decimal number that fits in `Integer`. Leading zeros are
// accepted, and so is a minus sign if `Integer` is signed. Spaces and a plus sign are not accepted.
template <std::integral Integer>
[[nodiscard]] std::optional<Integer> parse_decimal(std::string_view text) {
  Integer value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

}  // namespace parley::base
