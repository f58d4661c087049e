// Splits settings, addresses and object names into their parts.
#pragma once

#include <algorithm>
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

}  // namespace parley::backup_repository
