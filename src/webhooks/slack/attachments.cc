#include "webhooks/slack/attachments.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "base/text/trim_and_split.h"
#include "webhooks/slack/blocks.h"

namespace parley::webhooks {
namespace {

constexpr Style kBoldStyle{.is_bold = true};

struct Rgb {
  int red = 0;
  int green = 0;
  int blue = 0;
};

// Accepts "#rgb" and "#rrggbb". Gitea sends the latter without the "#" and without leading zeros.
std::optional<Rgb> parse_color(std::string_view color) {
  const bool is_short_form = color.starts_with('#') && color.size() == 4;
  color.remove_prefix(color.starts_with('#') ? 1 : 0);
  int value = -1;
  const char* const end = std::from_chars(color.data(), color.data() + color.size(), value, 16).ptr;
  if (color.size() > 6 || end != color.data() + color.size() || value < 0) {
    return std::nullopt;
  }
  return is_short_form ? Rgb{value / 256 * 17, value / 16 % 16 * 17, value % 16 * 17}
                       : Rgb{value / 65'536, value / 256 % 256, value % 256};
}

std::string_view nearest_circle(Rgb color) {
  constexpr int kLeastChroma = 32;  // A color with a lower chroma counts as gray.
  const int highest = std::max({color.red, color.green, color.blue});
  const int chroma = highest - std::min({color.red, color.green, color.blue});
  if (chroma < kLeastChroma) {
    return "⚪ ";
  }
  const int hue_degrees = highest == color.red     ? (360 + 60 * (color.green - color.blue) / chroma) % 360
                          : highest == color.green ? 120 + 60 * (color.blue - color.red) / chroma
                                                   : 240 + 60 * (color.red - color.green) / chroma;
  // Each pair holds the exclusive upper bound of a range of hues, in degrees, and the emoji for that range.
  static constexpr auto kCircles = std::to_array<std::pair<int, std::string_view>>(
      {{15, "🔴 "}, {40, "🟠 "}, {70, "🟡 "}, {170, "🟢 "}, {255, "🔵 "}, {330, "🟣 "}, {360, "🔴 "}});
  return std::ranges::find_if(kCircles, [&](const auto& circle) { return hue_degrees < circle.first; })
      ->second;
}

// Returns the circle emoji that is closest to an attachment's `color`, followed by a space. Returns an empty
// string if `color` is not valid.
std::string_view color_marker(std::string_view color) {
  if (color == "good" || color == "warning" || color == "danger") {
    return color == "good" ? "🟢 " : color == "warning" ? "🟡 " : "🔴 ";
  }
  const auto rgb = parse_color(color);
  return rgb ? nearest_circle(*rgb) : "";
}

// Whether the attachment's field `part` may contain formatting. If the attachment has the list `mrkdwn_in`,
// only the fields in that list may.
bool is_formatted(const Json& attachment, std::string_view part) {
  const auto listed = list_member(attachment, "mrkdwn_in");
  return !member(attachment, "mrkdwn_in").is_array() || std::ranges::any_of(listed, [part](const Json& name) {
    return name.is_string() && name.get_ref<const std::string&>() == part;
  });
}

// Writes the attachment's text field `name`. The text is trimmed, because the message templates of senders
// often leave blank lines around it.
void write_part(const Conversion& conversion, const Json& attachment, const char* name) {
  conversion.add_mrkdwn(base::trimmed(text_member(attachment, name)), is_formatted(attachment, name));
  conversion.writer.end_line();
}

// Writes `text`, which is the attachment's author or title. If `url` is set, the text becomes a link. A blank
// `text` produces no link, even if `url` is set.
void write_linked_part(const Conversion& conversion, const std::string& text, const std::string& url,
                       Style style) {
  if (const std::string_view label = base::trimmed(text); url.empty() || label.empty()) {
    conversion.add_mrkdwn(label, false, style);
  } else {
    conversion.add_link(decode_text(label), url, style);
  }
  conversion.writer.end_line();
}

void write_field(const Conversion& conversion, const Json& field, bool has_formatting) {
  const std::string title = decode_text(base::trimmed(text_member(field, "title")));
  const std::string value(base::trimmed(text_member(field, "value")));
  const bool needs_colon = !title.empty() && !value.empty() && !title.ends_with(':');
  conversion.writer.add_literal(title + (needs_colon ? ":" : ""), kBoldStyle);
  if (value.contains('\n')) {
    conversion.writer.end_line();
  }
  conversion.writer.set_separator(" ");
  conversion.add_mrkdwn(value, has_formatting);
  conversion.writer.end_line();
}

void write_attachment_links(const Conversion& conversion, const Json& attachment) {
  if (const std::string url = text_member(attachment, "image_url"); !url.empty()) {
    conversion.add_link("Image", url);
  }
  conversion.add_in_one_line(list_member(attachment, "actions"), [&](const Json& action) {
    if (const std::string url = text_member(action, "url"); !url.empty()) {
      conversion.add_link(decode_text(text_member(action, "text")), url);
    }
  });
}

}  // namespace

bool write_attachment(const Conversion& conversion, const Json& attachment) {
  MarkdownWriter& writer = conversion.writer;
  write_part(conversion, attachment, "pretext");
  writer.set_lead(color_marker(base::trimmed(text_member(attachment, "color"))));
  write_linked_part(conversion, text_member(attachment, "author_name"),
                    text_member(attachment, "author_link"), {});

  const std::size_t count_before = writer.content_count();
  write_linked_part(conversion, text_member(attachment, "title"), text_member(attachment, "title_link"),
                    kBoldStyle);
  write_part(conversion, attachment, "text");
  const bool are_fields_formatted = is_formatted(attachment, "fields");
  for (const Json& field : list_member(attachment, "fields")) {
    write_field(conversion, field, are_fields_formatted);
  }
  const auto blocks = list_member(attachment, "blocks");
  const std::size_t count_before_blocks = writer.content_count();
  const bool is_fallback_needed =
      blocks.empty() ? writer.content_count() == count_before : !write_blocks(conversion, blocks);
  const bool has_unknown_block = is_fallback_needed && writer.content_count() > count_before_blocks;
  // The fallback is a summary of the attachment. An attachment with blocks needs it if the blocks have no
  // content, or if one of them has an unknown type. An attachment without blocks needs it if the title, text
  // and fields are all empty. Skip the fallback if it merely repeats the pretext.
  if (is_fallback_needed && text_member(attachment, "fallback") != text_member(attachment, "pretext")) {
    write_part(conversion, attachment, "fallback");
  }

  write_attachment_links(conversion, attachment);
  conversion.add_mrkdwn(base::trimmed(text_member(attachment, "footer")), true, {.is_italic = true});
  writer.set_lead("");
  writer.end_paragraph();
  return !has_unknown_block;
}

}  // namespace parley::webhooks
