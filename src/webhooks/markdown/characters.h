// The classes of characters on which the rules of Parley's Markdown and of Slack's mrkdwn depend.
#pragma once

#include <string_view>

namespace parley::webhooks {

// U+2060 is invisible, and permits no line break. It separates characters that would together be markup.
inline constexpr std::string_view kWordJoiner = "\u2060";

constexpr bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80U; }

constexpr bool is_space(char c) { return c == ' ' || c == '\t'; }

constexpr bool is_one_of(char c, std::string_view characters) { return characters.contains(c); }

}  // namespace parley::webhooks
