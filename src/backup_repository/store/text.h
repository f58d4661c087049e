// Small text helpers for parsing settings, object names and S3 responses.
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>
#include <vector>

namespace parley::backup_repository {

// Splits `text` at each of the characters in `separators`, and omits empty parts.
[[nodiscard]] inline std::vector<std::string_view> split_at(std::string_view separators,
                                                            std::string_view text) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::size_t length = std::min(text.find_first_of(separators), text.size());
    if (length > 0) {
      parts.push_back(text.substr(0, length));
    }
    text.remove_prefix(std::min(length + 1, text.size()));
  }
  return parts;
}

// Returns nullopt unless the whole text is a decimal number that fits in T.
template <class T>
[[nodiscard]] std::optional<T> parse_decimal(std::string_view text) {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

}  // namespace parley::backup_repository
