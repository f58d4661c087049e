#include "webhooks/slack/blocks.h"

#include <fmt/format.h>

#include "base/text/terminal_escaping.h"
#include "webhooks/slack/emoji.h"
#include "webhooks/slack/rich_text.h"

namespace parley::webhooks {
namespace {

// Returns the decoded text of a `plain_text` object. Its member `emoji` can turn shortcodes off.
std::string plain_text_of(const Json& object) {
  const std::string text = text_member(object, "text");
  return flag_member(object, "emoji", true) ? decode_text(text) : decode_entities(text);
}

// Returns the decoded text of a member that should be a text object, but may be a bare string.
std::string label_member(const Json& object, const char* name) {
  const Json& value = member(object, name);
  return value.is_object() ? plain_text_of(value) : decode_text(text_member(object, name));
}

void write_text_object(const Conversion& conversion, const Json& object) {
  if (object.is_string()) {
    conversion.add_mrkdwn(object.get_ref<const std::string&>());
  } else if (text_member(object, "type") == "mrkdwn") {
    conversion.add_mrkdwn(text_member(object, "text"));
  } else {
    conversion.writer.add_literal(plain_text_of(object));
  }
}

// Parley loads no images from other sites, so an image or a video becomes a link.
void write_media_link(const Conversion& conversion, const Json& media, const char* url_name) {
  std::string label = label_member(media, "title");
  label = label.empty() ? label_member(media, "alt_text") : label;
  const std::string url = text_member(media, url_name);
  conversion.add_link(label, url.empty() ? text_member(member(media, "slack_file"), "url") : url);
}

void write_link_button(const Conversion& conversion, const Json& button) {
  if (const std::string url = text_member(button, "url"); !url.empty()) {
    conversion.add_link(label_member(button, "text"), url);
  }
}

// Writes the `accessory` of a `section` block, or an element of a `context` or `actions` block. Buttons and
// menu options without a URL are left out, because a click on them would only call the sender's Slack app.
void write_element(const Conversion& conversion, const Json& element) {
  const std::string type = text_member(element, "type");
  if (type == "image") {
    write_media_link(conversion, element, "image_url");
  } else if (type == "button") {
    write_link_button(conversion, element);
  } else if (type == "overflow") {
    conversion.add_in_one_line(list_member(element, "options"),
                               [&](const Json& option) { write_link_button(conversion, option); });
  } else {
    write_text_object(conversion, element);
  }
}

void write_section(const Conversion& conversion, const Json& section) {
  write_text_object(conversion, member(section, "text"));
  for (const Json& field : list_member(section, "fields")) {
    conversion.writer.end_line();
    write_text_object(conversion, field);
  }
  conversion.writer.end_line();
  write_element(conversion, member(section, "accessory"));
}

// Returns false if the block's type is unknown.
bool write_block(const Conversion& conversion, const Json& block) {
  MarkdownWriter& writer = conversion.writer;
  const std::string type = text_member(block, "type");
  if (type == "header") {
    writer.set_prefix({"## ", "## "});
    writer.add_literal(label_member(block, "text"));
    writer.set_prefix({});
  } else if (type == "section") {
    write_section(conversion, block);
  } else if (type == "context" || type == "actions") {
    conversion.add_in_one_line(list_member(block, "elements"),
                               [&](const Json& element) { write_element(conversion, element); });
  } else if (type == "divider") {
    writer.add_divider();
  } else if (type == "image" || type == "video") {
    write_media_link(conversion, block, type == "image" ? "image_url" : "video_url");
  } else if (type == "rich_text") {
    write_rich_text(conversion, block);
  } else if (type == "markdown") {
    writer.add_markdown(replace_shortcodes_in_markdown(text_member(block, "text")));
  } else if (!type.empty()) {
    constexpr std::size_t kLongestTypeChars = 40;
    writer.add_literal(fmt::format("(A block of the type \"{}\" cannot be shown.)",
                                   base::utf8_prefix(type, kLongestTypeChars)),
                       {.is_italic = true});
    return false;
  }
  return true;
}

}  // namespace

bool write_blocks(const Conversion& conversion, std::span<const Json> blocks) {
  const std::size_t count_before = conversion.writer.content_count();
  bool are_all_known = true;
  for (const Json& block : blocks) {
    are_all_known = write_block(conversion, block) && are_all_known;
    conversion.writer.end_paragraph();
  }
  return are_all_known && conversion.writer.content_count() > count_before;
}

}  // namespace parley::webhooks
