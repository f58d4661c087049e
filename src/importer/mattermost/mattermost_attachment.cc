#include "importer/mattermost/mattermost_attachment.h"

#include <utility>
#include <vector>

#include "base/text/trim_and_split.h"
#include "importer/history/message_text.h"
#include "webhooks/slack/attachments.h"

namespace parley::importer {
namespace {

// Stands in for each Markdown part while write_attachment() lays out the attachment. Unicode reserves this
// code point for a program's internal use.
constexpr std::string_view kPlaceholder = "\uFDD0";

std::string lay_out(const Json& attachment) {
  webhooks::MarkdownWriter writer(kUnlimitedTextBytes);
  webhooks::write_attachment({writer, webhooks::IdResolver()}, attachment);
  return std::move(writer).finish().text;
}

// Returns true if `markdown` has several lines, or may be a heading, a quote or a bulleted list item.
bool needs_own_line(std::string_view markdown) {
  const std::string_view first_word = markdown.substr(0, markdown.find(' '));
  return markdown.contains('\n') || first_word.find_first_not_of("#>-*") == std::string_view::npos;
}

}  // namespace

std::string convert_mattermost_attachment(
    Json attachment, const std::function<std::string(std::string_view markdown)>& convert) {
  if (std::string as_mrkdwn = lay_out(attachment); as_mrkdwn.contains(kPlaceholder)) {
    return as_mrkdwn;
  }
  std::vector<std::string> parts;  // In the order in which write_attachment() writes them.
  const auto take_part = [&](Json& object, const char* name) {
    // Use a separate writer for each part, so that an unclosed code block ends with that part.
    webhooks::MarkdownWriter writer(kUnlimitedTextBytes);
    writer.add_markdown(convert(base::trimmed(text_member(object, name))));
    if (std::string part = std::move(writer).finish().text; !part.empty()) {
      parts.push_back(std::move(part));
      object[name] = std::string(kPlaceholder);
    }
  };
  // write_attachment() skips a fallback that equals the pretext. The pretext is replaced by a placeholder
  // below, so drop such a fallback here.
  if (const std::string fallback = text_member(attachment, "fallback");
      !fallback.empty() && fallback == text_member(attachment, "pretext")) {
    attachment.erase("fallback");
  }
  take_part(attachment, "pretext");
  take_part(attachment, "text");
  if (member(attachment, "fields").is_array()) {
    for (Json& field : attachment["fields"]) {
      take_part(field, "value");
    }
  }
  const std::string layout = lay_out(attachment);
  std::string_view rest = layout;
  std::string markdown;
  for (const std::string& part : parts) {
    const std::size_t at = rest.find(kPlaceholder);
    if (at == std::string_view::npos) {
      break;
    }
    markdown += rest.substr(0, at);
    rest.remove_prefix(at + kPlaceholder.size());
    if (markdown.ends_with(' ') && needs_own_line(part)) {
      markdown.back() = '\n';
    }
    markdown += part;
  }
  return markdown.append(rest);
}

}  // namespace parley::importer
