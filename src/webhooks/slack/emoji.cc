#include "webhooks/slack/emoji.h"

#include <algorithm>
#include <cstddef>

#include "base/text/ascii.h"
#include "webhooks/markdown/characters.h"
#include "webhooks/markdown/code_spans.h"
#include "webhooks/slack/emoji_table.h"

namespace parley::webhooks {
namespace {

constexpr std::string_view kSkinTonePrefix = ":skin-tone-";

std::optional<std::string_view> find_in_emoji_table(std::string_view name) {
  const auto table = emoji_table();
  const auto found = std::ranges::lower_bound(table, name, {}, &NamedEmoji::name);
  return found != table.end() && found->name == name ? std::optional(found->emoji) : std::nullopt;
}

// Returns the length of the ":name:" at the start of `text`, or 0 if there is none. The name need not be that
// of a known emoji.
std::size_t shortcode_length(std::string_view text) {
  std::size_t end = 1;
  while (end < text.size() && (base::is_ascii_alphanumeric(text[end]) || is_one_of(text[end], "_+-"))) {
    ++end;
  }
  return end > 1 && text.substr(end).starts_with(':') ? end + 1 : 0;
}

// Converts the shortcode at the start of `text`, together with a skin tone that follows it, and appends the
// result to `out`. Returns the number of bytes consumed, or 0 if `text` does not start with a shortcode.
std::size_t append_shortcode(std::string_view text, EmojiFinder find, std::string& out) {
  std::size_t length = shortcode_length(text);
  if (length == 0) {
    return 0;
  }
  if (text.substr(length).starts_with(kSkinTonePrefix)) {
    length += shortcode_length(text.substr(length));
  }
  out += find(text.substr(1, length - 2)).value_or(text.substr(0, length));
  return length;
}

}  // namespace

std::optional<std::string_view> find_emoji(std::string_view name) {
  if (const auto emoji = find_in_emoji_table(name)) {
    return emoji;
  }
  // `name` may combine an emoji with a skin tone for which that emoji has no variant. In that case, use the
  // plain emoji if the tone is valid. A tone is valid if the table has a row for the tone alone, such as
  // "skin-tone-2".
  const std::size_t split = name.find("::skin-tone-");
  const bool has_valid_tone = split != std::string_view::npos && find_in_emoji_table(name.substr(split + 2));
  return has_valid_tone ? find_in_emoji_table(name.substr(0, split)) : std::nullopt;
}

std::string replace_shortcodes(std::string_view text) { return replace_shortcodes_with(text, find_emoji); }

std::string replace_shortcodes_with(std::string_view text, EmojiFinder find) {
  if (!text.contains(':')) {
    return std::string(text);
  }
  std::string replaced;
  bool may_start_shortcode = true;
  while (!text.empty()) {
    std::size_t length =
        may_start_shortcode && text.front() == ':' ? append_shortcode(text, find, replaced) : 0;
    if (length == 0) {
      // Copy one byte, or the whole rest of a URL.
      length = text.starts_with("://") ? std::min(text.find_first_of(" \t\n"), text.size()) : 1;
      replaced += text.substr(0, length);
      may_start_shortcode = !base::is_ascii_alphanumeric(text.front()) && text.front() != ':';
    }
    text.remove_prefix(length);
  }
  return replaced;
}

std::string replace_shortcodes_in_markdown(std::string_view markdown) {
  return convert_outside_code(markdown, replace_shortcodes);
}

}  // namespace parley::webhooks
