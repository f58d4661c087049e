// Helpers for comparing converted text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "webhooks/markdown/characters.h"

namespace parley::webhooks {

inline std::string replaced(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

// Expected texts show each invisible word joiner as "¦".
inline std::string with_visible_joiners(const std::string& text) { return replaced(text, kWordJoiner, "¦"); }

inline std::string repeated(std::string_view piece, std::size_t count) {
  std::string text;
  for (; count > 0; --count) {
    text += piece;
  }
  return text;
}

}  // namespace parley::webhooks
