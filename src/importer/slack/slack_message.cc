#include "importer/slack/slack_message.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "importer/history/message_text.h"
#include "webhooks/slack/attachments.h"
#include "webhooks/slack/blocks.h"
#include "webhooks/slack/emoji.h"

namespace parley::importer {
namespace {

// The subtypes of the messages that are imported. A "tombstone" stands in for a deleted message, and a
// "huddle_thread" for a call. Both are kept so that their replies remain a thread.
constexpr auto kKeptSubtypes = std::to_array<std::string_view>(
    {"", "bot_message", "file_comment", "file_mention", "file_share", "huddle_thread", "me_message",
     "reply_broadcast", "slackbot_response", "thread_broadcast", "tombstone"});

constexpr auto kNoticeSubtypePrefixes = std::to_array<std::string_view>(
    {"app_conversation_", "bot_", "channel_", "group_", "huddle_", "message_changed", "message_deleted",
     "pinned_", "reminder_", "sh_room_", "unpinned_"});

// Converts a `ts` to microseconds. It is not parsed as a float, because rounding could reorder two messages.
std::optional<std::int64_t> parse_slack_time(std::string_view ts) {
  constexpr std::size_t kFractionDigits = 6;
  const std::string_view whole = ts.substr(0, ts.find('.'));
  std::string fraction(ts.substr(std::min(whole.size() + 1, ts.size())));
  fraction.resize(kFractionDigits, '0');
  const auto seconds = parse_digits(whole);
  const auto microseconds = parse_digits(fraction);
  if (!seconds || !microseconds || *seconds >= kEndOfUnixTime_s) {
    return std::nullopt;
  }
  return *seconds * 1'000'000 + *microseconds;
}

// Adds the bot that `notice` announces. In old exports, a bot's name appears only in the notice "added an
// integration to this channel: <URL|NAME>".
void add_announced_bot(const Json& notice, Directory& directory) {
  const std::string key = text_member(notice, "bot_id");
  const std::string text = text_member(notice, "text");
  if (!key.empty() && text.contains('|') && text.ends_with('>')) {
    const std::size_t start = text.rfind('|') + 1;
    const std::string name = webhooks::decode_entities(text.substr(start, text.size() - 1 - start));
    directory.add_person({.key = key, .name = name, .display_name = name, .is_bot = true}, Role::unlisted);
  }
}

// Returns a resolver that converts Slack's user and channel ids to names. In Slack, only the members of a
// private channel see its name in a link. The resolver therefore names a private channel only in that
// channel's own messages. `current` is the conversation whose message is being converted.
webhooks::IdResolver slack_id_resolver(const Directory& directory, ConversationId current) {
  const auto account_name = [&directory](std::string_view key) {
    const PersonId person = directory.find_person(key);
    return person.is_none() ? std::nullopt : std::optional(directory.at(person).name);
  };
  const auto room_name = [&directory, current](std::string_view key) {
    const ConversationId room = directory.find_conversation(key);
    const bool is_visible =
        room == current || (!room.is_none() && directory.at(room).kind == ConversationKind::public_room);
    return is_visible ? std::optional(directory.at(room).name) : std::nullopt;
  };
  return {account_name, room_name};
}

// Slack stores a link's preview and a forwarded message in the same way, but only the latter has `is_share`.
bool is_link_preview(const Json& attachment) {
  return !first_of({text_member(attachment, "from_url"), text_member(attachment, "original_url")}).empty() &&
         !flag_member(attachment, "is_share");
}

// Returns the label that `text` gives the user group `id`. The mention has the form "<!subteam^ID|LABEL>".
std::optional<std::string> find_group_label(std::string_view text, std::string_view id) {
  const std::string opening = fmt::format("<!subteam^{}|", id);
  const std::size_t start = text.find(opening);
  const std::size_t end = text.find('>', start);
  if (end == std::string_view::npos || end < start + opening.size()) {
    return std::nullopt;
  }
  return webhooks::decode_text(text.substr(0, end).substr(start + opening.size()));
}

// Converts the message's text, blocks and attachments to Markdown. Problems are added to `report`, which
// lists them under `title`, the name of the message's conversation.
std::string slack_text_of(const Json& record, const webhooks::IdResolver& resolver, const std::string& title,
                          Report& report) {
  webhooks::MarkdownWriter writer(kUnlimitedTextBytes);
  const webhooks::Conversion conversion{writer, resolver};
  const std::string text = text_member(record, "text");
  if (has_control_characters(text)) {
    report.add(Reason::control_characters, title);
  }
  bool has_unknown_block = false;
  // If a message has blocks, Slack shows them instead of its `text`.
  if (!webhooks::write_blocks(conversion, list_member(record, "blocks"))) {
    has_unknown_block = writer.content_count() > 0;
    conversion.add_mrkdwn(text, flag_member(record, "mrkdwn", true),
                          {.is_italic = text_member(record, "subtype") == "me_message"});
    writer.end_paragraph();
  }
  for (const Json& attachment : list_member(record, "attachments")) {
    if (is_link_preview(attachment) && !text.empty()) {
      report.add(Reason::link_preview, title);
    } else if (!webhooks::write_attachment(conversion, attachment)) {
      has_unknown_block = true;
    }
  }
  if (has_unknown_block) {
    report.add(Reason::unknown_block, title);
  }
  if (writer.content_count() == 0 && text_member(record, "subtype") == "huddle_thread") {
    writer.add_literal("(A huddle took place.)");
  }
  return std::move(writer).finish().text;
}

void add_slack_text(const Json& record, Message& message, History& history) {
  const std::string title = history.directory().title(message.conversation);
  webhooks::IdResolver resolver = slack_id_resolver(history.directory(), message.conversation);
  message.text = slack_text_of(record, resolver, title, history.report());
  // A block gives only the id of a user group, but the record's `text` also has the group's label.
  if (const std::string text = text_member(record, "text"); text.contains("<!subteam^")) {
    resolver.group_label = [text](std::string_view id) { return find_group_label(text, id); };
    Report already_reported;
    message.corrected_text = slack_text_of(record, resolver, title, already_reported);
  }
}

void add_slack_reactions(const Json& record, Message& message, SlackPeople& people, History& history) {
  for (const Json& reaction : list_member(record, "reactions")) {
    const std::string name = text_member(reaction, "name");
    const std::vector<std::string> users = strings_member(reaction, "users");
    const auto count = std::max(users.size(), static_cast<std::size_t>(integer_member(reaction, "count")));
    const auto emoji = webhooks::find_emoji(name);
    if (!emoji) {
      history.report().add(Reason::unknown_emoji, ":" + name + ":", count);
      continue;
    }
    history.report().add(Reason::anonymous_reaction, ":" + name + ":", count - users.size());
    for (const std::string& user : users) {
      message.reactions[std::string(*emoji)].insert(people.find_or_add_user(user));
    }
  }
}

void add_slack_content(const Json& record, const SlackFolders& folders, Message& message, SlackPeople& people,
                       History& history) {
  add_slack_text(record, message, history);
  for (const Json& file : list_member(record, "files")) {
    attach_slack_file(file, folders, message, history.report());
  }
  for (const Json& forwarded : list_member(record, "attachments")) {
    for (const Json& file :
         is_link_preview(forwarded) ? std::span<const Json>() : list_member(forwarded, "files")) {
      attach_slack_file(file, folders, message, history.report());
    }
  }
  // In an old export, a message has a single field `file` instead of the list `files`. A comment on the file
  // has the same field. Skip such a comment here, so that the file is not attached twice.
  if (list_member(record, "files").empty() && member(record, "file").is_object() &&
      text_member(record, "subtype") != "file_comment") {
    attach_slack_file(member(record, "file"), folders, message, history.report());
    add_slack_reactions(member(record, "file"), message, people, history);
  }
  if (std::string cleaned = without_access_tokens(message.text); cleaned != message.text) {
    message.text = std::move(cleaned);
    history.report().add(Reason::access_token_removed, history.directory().title(message.conversation));
  }
  message.corrected_text = without_access_tokens(message.corrected_text);
  add_slack_reactions(member(record, "comment"), message, people, history);
  add_slack_reactions(record, message, people, history);
}

}  // namespace

Status add_slack_message(const Json& record, const SlackChannel& channel, const SlackFolders& folders,
                         SlackPeople& people, History& history) {
  const std::string subtype = text_member(record, "subtype");
  if (subtype == "bot_add") {
    add_announced_bot(record, history.directory());
  }
  if (std::ranges::count(kKeptSubtypes, subtype) == 0) {
    const bool is_notice = std::ranges::any_of(
        kNoticeSubtypePrefixes, [&](std::string_view prefix) { return subtype.starts_with(prefix); });
    history.report().add(is_notice ? Reason::system_message : Reason::unknown_type, subtype);
    return {};
  }
  const std::string key = text_member(record, "ts");
  const auto sent_at_unix_us = parse_slack_time(key);
  if (!sent_at_unix_us) {
    return std::unexpected(R"(the message has no valid time in "ts")");
  }
  if (Status checked = check_arrays(record, {"attachments", "blocks", "files", "reactions"}); !checked) {
    return checked;
  }
  const std::string thread_key = text_member(record, "thread_ts");
  const bool is_reply = !thread_key.empty() && thread_key != key;
  Message message{
      .conversation = channel.id,
      .key = key,
      .author = people.find_or_add_author(record, channel.id),
      .sent_at_unix_us = *sent_at_unix_us,
      .edited_at_unix_us = parse_slack_time(text_member(member(record, "edited"), "ts")).value_or(0),
      .thread_key = is_reply ? thread_key : "",
      .is_also_in_conversation = is_reply && subtype.ends_with("_broadcast"),
      .is_pinned = channel.pinned_keys.contains(key) || !list_member(record, "pinned_to").empty()};
  add_slack_content(record, folders, message, people, history);
  const auto added = history.add(std::move(message));
  return added ? Status() : std::unexpected(added.error());
}

}  // namespace parley::importer
