#include "webhooks/incoming.h"

#include <utility>

#include "webhooks/payload.h"
#include "webhooks/slack/attachments.h"
#include "webhooks/slack/blocks.h"

namespace parley::webhooks {
namespace {

// Whether `value` is a JSON array or stands for an omitted one. Programs that post to hooks write null, "",
// false or {} for a list that they leave out.
bool is_list_or_unset(const Json& value) {
  const bool is_empty_string = value.is_string() && value.get_ref<const std::string&>().empty();
  return value.is_array() || value.empty() || is_empty_string || value == false;
}

std::expected<void, Refusal> check_member_types(const Json& payload) {
  if (!is_list_or_unset(member(payload, "attachments"))) {
    return std::unexpected(
        Refusal{RefusalKind::invalid_attachments, R"("attachments" must be a JSON array.)"});
  }
  if (!is_list_or_unset(member(payload, "blocks"))) {
    return std::unexpected(Refusal{RefusalKind::invalid_blocks, R"("blocks" must be a JSON array.)"});
  }
  if (const Json& text = member(payload, "text"); text.is_structured() && !text.empty()) {
    return std::unexpected(Refusal{RefusalKind::invalid_payload, R"("text" must be a string.)"});
  }
  return {};
}

Markdown convert_payload(const Json& payload, const IdResolver& resolver) {
  MarkdownWriter writer;
  const Conversion conversion{writer, resolver, flag_member(payload, "link_names")};
  // If a payload has blocks, its `text` is only a summary for notifications, and Slack does not show it. So
  // use `text` only if the blocks have no content, or if one of them has an unknown type.
  if (!write_blocks(conversion, list_member(payload, "blocks"))) {
    conversion.add_mrkdwn(text_member(payload, "text"), flag_member(payload, "mrkdwn", true));
    writer.end_paragraph();
  }
  for (const Json& attachment : list_member(payload, "attachments")) {
    write_attachment(conversion, attachment);
  }
  return std::move(writer).finish();
}

}  // namespace

std::expected<Message, Refusal> read_message(std::string_view body, const IdResolver& resolver) {
  const auto payload = parse_payload(body);
  if (!payload) {
    return std::unexpected(payload.error());
  }
  if (const auto checked = check_member_types(*payload); !checked) {
    return std::unexpected(checked.error());
  }
  Message message{.body = convert_payload(*payload, resolver),
                  .is_ephemeral = text_member(*payload, "response_type") == "ephemeral"};
  if (message.body.text.empty()) {
    return std::unexpected(Refusal{
        RefusalKind::no_text, R"(The payload has nothing to show in "text", "blocks" or "attachments".)"});
  }
  return message;
}

}  // namespace parley::webhooks
