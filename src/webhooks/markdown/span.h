// A Span is a part of a line with one kind and style, such as a bold word or a link. It holds the kind and
// the style in fields, instead of as markup in its text.
#pragma once

#include <cstdint>
#include <string>

namespace parley::webhooks {

struct Style {
  bool is_bold = false;
  bool is_italic = false;
  bool is_struck = false;

  bool operator==(const Style&) const = default;
};

enum class SpanKind : std::uint8_t {
  literal,   // Text that the reader must see as it is, whatever characters it contains.
  code,      // Code within a line.
  link,      // `text` is the label, which may be empty.
  mention,   // `text` is an account's name, "all" or "here", without the "@".
  markdown,  // Text that is already in Parley's Markdown.
};

struct Span {
  SpanKind kind = SpanKind::literal;
  std::string text;
  std::string url;  // Only for a link.
  Style style;
};

}  // namespace parley::webhooks
