#include "webhooks/slack/rich_text.h"

#include <fmt/format.h>
#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "webhooks/slack/emoji.h"

namespace parley::webhooks {
namespace {

// Converts hexadecimal code points with hyphens between them, such as "1f44d-1f3fd".
std::optional<std::string> decode_emoji(std::string_view code_points) {
  std::string emoji;
  do {
    const std::string_view digits = code_points.substr(0, code_points.find('-'));
    code_points.remove_prefix(std::min(digits.size() + 1, code_points.size()));
    utf8proc_int32_t code_point = -1;
    std::from_chars(digits.data(), digits.data() + digits.size(), code_point, 16);
    if (!utf8proc_codepoint_valid(code_point)) {
      return std::nullopt;
    }
    std::array<utf8proc_uint8_t, 4> bytes{};
    emoji.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(code_point, bytes.data()));
  } while (!code_points.empty());
  return emoji;
}

// Slack's own messages give an emoji's code points, but most senders give only its name.
std::string emoji_of(const Json& element) {
  if (auto emoji = decode_emoji(text_member(element, "unicode"))) {
    return *std::move(emoji);
  }
  const std::string name = text_member(element, "name");
  const auto with_tone = find_emoji(name + "::skin-tone-" + text_member(element, "skin_tone"));
  const auto emoji = with_tone ? with_tone : find_emoji(name);
  return emoji ? std::string(*emoji) : ":" + name + ":";
}

Span unstyled_span_of(const Json& element, const IdResolver& resolver) {
  const std::string type = text_member(element, "type");
  if (type == "link") {
    return {.kind = SpanKind::link, .text = text_member(element, "text"), .url = text_member(element, "url")};
  }
  if (type == "user") {
    return user_reference(text_member(element, "user_id"), "", resolver);
  }
  if (type == "channel") {
    return channel_reference(text_member(element, "channel_id"), "", resolver);
  }
  if (type == "usergroup") {
    const std::string id = text_member(element, "usergroup_id");
    return group_reference(id, resolver.group_label ? resolver.group_label(id).value_or("") : "");
  }
  if (type == "broadcast") {
    const std::string range = text_member(element, "range");
    return broadcast_reference(range).value_or(group_reference(range, ""));
  }
  if (type == "emoji") {
    return {.text = emoji_of(element)};
  }
  if (type == "date") {
    return date_reference({.unix_s = text_member(element, "timestamp"),
                           .format = text_member(element, "format"),
                           .url = text_member(element, "url"),
                           .fallback = text_member(element, "fallback")});
  }
  Span span{.text = text_member(element, type == "color" ? "value" : "text")};
  // An element of an unknown type may have a URL but no text. Show that URL instead of nothing.
  return span.text.empty() ? Span{.kind = SpanKind::link, .url = text_member(element, "url")} : span;
}

void write_rich_spans(const Conversion& conversion, const Json& section) {
  for (const Json& element : list_member(section, "elements")) {
    const Json& style = member(element, "style");
    Span span = unstyled_span_of(element, conversion.resolver);
    if (span.kind == SpanKind::literal && flag_member(style, "code")) {
      span.kind = SpanKind::code;
    }
    span.style = {.is_bold = flag_member(style, "bold"),
                  .is_italic = flag_member(style, "italic"),
                  .is_struck = flag_member(style, "strike")};
    conversion.writer.add(std::move(span));
  }
}

void write_preformatted(const Conversion& conversion, const Json& section) {
  std::string code;
  for (const Json& element : list_member(section, "elements")) {
    const Span span = unstyled_span_of(element, conversion.resolver);
    code += span.kind == SpanKind::mention ? "@" : "";
    code += span.text.empty() ? span.url : span.text;
  }
  conversion.writer.add_code_block(code, text_member(section, "language"));
}

std::size_t bounded_number_member(const Json& object, const char* name, std::size_t highest) {
  const Json& value = member(object, name);
  return value.is_number_unsigned() ? std::min(value.get<std::size_t>(), highest) : 0;
}

// Slack sends a nested list as a list of its own, with an `indent`.
void write_rich_list(const Conversion& conversion, const Json& list) {
  constexpr std::size_t kDeepestIndent = 5;
  constexpr std::size_t kHighestOffset = 1'000'000;
  const std::string indent(4 * bounded_number_member(list, "indent", kDeepestIndent), ' ');
  const bool is_ordered = text_member(list, "style") == "ordered";
  std::size_t number = bounded_number_member(list, "offset", kHighestOffset);
  for (const Json& item : list_member(list, "elements")) {
    const std::string marker = indent + (is_ordered ? fmt::format("{}. ", ++number) : "- ");
    conversion.writer.set_prefix({marker, std::string(marker.size(), ' ')});
    write_rich_spans(conversion, item);
  }
}

}  // namespace

void write_rich_text(const Conversion& conversion, const Json& block) {
  for (const Json& section : list_member(block, "elements")) {
    const std::string type = text_member(section, "type");
    if (type == "rich_text_preformatted") {
      write_preformatted(conversion, section);
    } else if (type == "rich_text_list") {
      write_rich_list(conversion, section);
    } else {
      conversion.writer.set_prefix(type == "rich_text_quote" ? LinePrefix{"> ", "> "} : LinePrefix{});
      write_rich_spans(conversion, section);
    }
    conversion.writer.set_prefix({});
  }
}

}  // namespace parley::webhooks
