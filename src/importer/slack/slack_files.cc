#include "importer/slack/slack_files.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/link_syntax.h"
#include "importer/history/message_limits.h"
#include "webhooks/markdown/characters.h"
#include "webhooks/markdown/writer.h"

namespace parley::importer {
namespace {

// Files are downloaded only from this host, so that an export cannot make the importer contact any other.
constexpr std::string_view kSlackFileHost = "https://files.slack.com/";

std::optional<std::string> find_packed_file(const std::string& id, const SlackFolders& folders) {
  const auto path = folders.archive.find_starting_with(folders.root + "__uploads/" + id + "/");
  return path ? path : folders.archive.find_starting_with(folders.channel + "attachments/" + id + "-");
}

}  // namespace

std::string without_access_tokens(std::string_view text) {
  constexpr std::string_view kParameter = "t=xox";
  const auto is_token_character = [](char c) { return base::is_ascii_alphanumeric(c) || c == '-'; };
  std::string cleaned;
  for (std::size_t at = text.find(kParameter); at != std::string_view::npos; at = text.find(kParameter)) {
    cleaned += text.substr(0, at);
    text.remove_prefix(at + kParameter.size());
    if (!cleaned.ends_with('?') && !cleaned.ends_with('&')) {
      cleaned += kParameter;
      continue;
    }
    text = {std::ranges::find_if_not(text, is_token_character), text.end()};
    // Remove one separator too, so that the link's other parameters stay valid.
    if (text.starts_with('&')) {
      text.remove_prefix(1);
    } else {
      cleaned.pop_back();
    }
  }
  return cleaned.append(text);
}

bool is_slack_attachment(std::string_view path) {
  return path.starts_with("__uploads/") || path.contains("/attachments/");
}

void attach_slack_file(const Json& file, const SlackFolders& folders, Message& message, Report& report) {
  const std::string name =
      without_access_tokens(first_of({text_member(file, "name"), text_member(file, "title")}));
  const std::string url =
      first_of({text_member(file, "url_private_download"), text_member(file, "url_private")});
  const auto path = find_packed_file(text_member(file, "id"), folders);
  // An exporter that failed to download a file can leave an empty one in its place.
  if (path && (folders.archive.entries().at(*path).size_bytes > 0 || integer_member(file, "size") == 0)) {
    message.files.push_back(
        {.name = name, .size_bytes = folders.archive.entries().at(*path).size_bytes, .archive_path = *path});
  } else if (url.starts_with(kSlackFileHost)) {
    message.files.push_back({.name = name,
                             .size_bytes = static_cast<std::uint64_t>(integer_member(file, "size")),
                             .download_url = url});
  } else if (flag_member(file, "is_external") && base::starts_with_web_scheme(url)) {
    webhooks::MarkdownWriter writer;
    writer.add({.kind = webhooks::SpanKind::link, .text = name, .url = url});
    append_line(message, std::move(writer).finish().text);
    report.add(Reason::external_file, name);
  } else {
    note_skipped_file(message, name, Reason::missing_file, report);
  }
}

}  // namespace parley::importer
