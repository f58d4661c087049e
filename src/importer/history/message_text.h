// Helpers with which the readers of Slack and Mattermost exports convert a message's text. Thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <limits>
#include <string_view>

namespace parley::importer {

// The size limit for a MarkdownWriter that must not cut off any text. The importer later splits a message
// that is too long into several messages (see message_limits.h).
inline constexpr std::size_t kUnlimitedTextBytes = std::numeric_limits<std::size_t>::max();

// Whether the text has characters that a MarkdownWriter removes.
[[nodiscard]] inline bool has_control_characters(std::string_view text) {
  return std::ranges::any_of(text,
                             [](unsigned char c) { return c < ' ' && c != '\n' && c != '\r' && c != '\t'; });
}

}  // namespace parley::importer
