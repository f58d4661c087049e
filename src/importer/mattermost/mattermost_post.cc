#include "importer/mattermost/mattermost_post.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/text/ascii.h"
#include "chat/model/account_names.h"
#include "importer/history/message_limits.h"
#include "importer/history/message_text.h"
#include "importer/mattermost/mattermost_attachment.h"
#include "webhooks/markdown/characters.h"
#include "webhooks/markdown/code_spans.h"
#include "webhooks/slack/attachments.h"
#include "webhooks/slack/emoji.h"

namespace parley::importer {
namespace {

// Returns Parley's form of "@user" or "~channel". For a channel, that form shows the channel's display name.
// A reference to something unknown is returned unchanged. A reference to a private channel is unchanged too,
// unless the post is in that channel, because only the channel's members may learn its display name.
std::string convert_reference(std::string_view reference, const PostContext& context,
                              const Directory& directory) {
  const std::string name = chat::fold_name(reference.substr(1));
  if (reference.starts_with('~')) {
    const ConversationId room = directory.find_conversation(mattermost_channel_key(context.team, name));
    const bool is_visible = room == context.conversation ||
                            (!room.is_none() && directory.at(room).kind == ConversationKind::public_room);
    return is_visible ? directory.title(room) : std::string(reference);
  }
  if (name == "channel") {
    return "@all";
  }
  const PersonId person = directory.find_person(name);
  return person.is_none() || name.empty() ? std::string(reference) : "@" + directory.at(person).name;
}

// `sign` is "@" or "~". Returns true if `sign` can begin a reference when it follows the character
// `previous`. This check keeps email addresses, URLs and ~~strikethrough~~ from being treated as references.
// For "@", chat::find_mentions() makes the same check.
bool begins_reference(char previous, char sign) {
  return sign == '@' ? !base::is_account_name_character(previous) && previous != '/'
                     : webhooks::is_one_of(previous, " \t\n(*,\"");
}

// Converts the references in text that contains no code.
std::string convert_references(std::string_view text, const PostContext& context,
                               const Directory& directory) {
  std::string converted;
  for (std::size_t at = text.find_first_of("@~"); at != std::string_view::npos;
       at = text.find_first_of("@~")) {
    converted += text.substr(0, at);
    text.remove_prefix(at);
    std::string_view reference(
        text.begin(), std::find_if_not(text.begin() + 1, text.end(), base::is_account_name_character));
    reference = reference.substr(0, reference.find_last_not_of('.') + 1);  // A final "." ends the sentence.
    text.remove_prefix(reference.size());
    const bool is_reference = converted.empty() || begins_reference(converted.back(), reference.front());
    converted += is_reference ? convert_reference(reference, context, directory) : reference;
  }
  return converted.append(text);
}

// Returns the emoji with this name. Mattermost uses Slack's names for emoji, but writes "clap::skin-tone-2"
// as "clap_light_skin_tone".
std::optional<std::string_view> find_mattermost_emoji(std::string_view name) {
  // The longer suffixes come first, because they end with the shorter ones.
  static constexpr auto kTones =
      std::to_array<std::pair<std::string_view, int>>({{"_medium_light_skin_tone", 3},
                                                       {"_medium_dark_skin_tone", 5},
                                                       {"_light_skin_tone", 2},
                                                       {"_medium_skin_tone", 4},
                                                       {"_dark_skin_tone", 6}});
  for (const auto& [suffix, tone] : kTones) {
    if (name.ends_with(suffix)) {
      return webhooks::find_emoji(
          fmt::format("{}::skin-tone-{}", name.substr(0, name.size() - suffix.size()), tone));
    }
  }
  return webhooks::find_emoji(name);
}

// Selects the conversion for Message::text or the one for Message::corrected_text.
enum class TextVersion : std::uint8_t { for_keys, corrected };

std::string mattermost_text_of(const Json& post, TextVersion version, const PostContext& context,
                               const Directory& directory) {
  const auto find_emoji = version == TextVersion::corrected ? find_mattermost_emoji : webhooks::find_emoji;
  const auto convert = [&](std::string_view markdown) {
    return webhooks::convert_outside_code(markdown, [&](std::string_view prose) {
      return convert_references(webhooks::replace_shortcodes_with(prose, find_emoji), context, directory);
    });
  };
  webhooks::MarkdownWriter writer(kUnlimitedTextBytes);
  writer.add_markdown(convert(text_member(post, "message")));
  writer.end_paragraph();
  writer.add_markdown(
      text_member(member(post, "props"), "card"));  // Mattermost shows this text in a side panel.
  writer.end_paragraph();
  // Mattermost's bots and webhooks often leave the post's text empty, and put their content into
  // `attachments`. These are not files, but blocks of formatted text.
  for (const Json& attachment : list_member(member(post, "props"), "attachments")) {
    if (version == TextVersion::corrected) {
      writer.add_markdown(convert_mattermost_attachment(attachment, convert));
      writer.end_paragraph();
    } else {
      webhooks::write_attachment({writer, webhooks::IdResolver()}, attachment);
    }
  }
  return std::move(writer).finish().text;
}

void add_mattermost_text(const Json& post, const PostContext& context, Message& message, History& history) {
  const std::string text = text_member(post, "message");
  if (has_control_characters(text)) {
    history.report().add(Reason::control_characters, history.directory().title(context.conversation));
  }
  message.text = mattermost_text_of(post, TextVersion::for_keys, context, history.directory());
  if (text.contains("_skin_tone:") || !list_member(member(post, "props"), "attachments").empty()) {
    message.corrected_text = mattermost_text_of(post, TextVersion::corrected, context, history.directory());
  }
}

void add_mattermost_reactions(const Json& post, Message& message, History& history) {
  for (const Json& reaction : list_member(post, "reactions")) {
    const std::string name = text_member(reaction, "emoji_name");
    if (const auto emoji = find_mattermost_emoji(name)) {
      message.reactions[std::string(*emoji)].insert(
          history.directory().find_or_add_person(text_member(reaction, "user")));
    } else {
      history.report().add(Reason::unknown_emoji, ":" + name + ":");
    }
  }
}

Status attach_mattermost_files(const Json& post, const PostContext& context, Message& message,
                               Report& report) {
  const Archive::Entries& entries = context.archive.entries();
  for (const Json& attachment : list_member(post, "attachments")) {
    const auto path = normalize_path(text_member(attachment, "path"));
    if (!path) {
      return std::unexpected(path.error());
    }
    // Paths are relative to the folder `data`, but some tools include that folder in the path.
    auto found = entries.find(context.root + "data/" + *path);
    found = found == entries.end() && path->starts_with("data/") ? entries.find(context.root + *path) : found;
    const std::string name(file_name_of(*path));
    if (found == entries.end()) {
      note_skipped_file(message, name, Reason::missing_file, report);
    } else {
      message.files.push_back(
          {.name = name, .size_bytes = found->second.size_bytes, .archive_path = found->first});
    }
  }
  return {};
}

// Converts a time in milliseconds to microseconds. Returns zero if the time is missing or not valid.
std::int64_t time_member_us(const Json& post, const char* name) {
  const std::int64_t unix_ms = integer_member(post, name);
  return unix_ms < kEndOfUnixTime_s * 1'000 ? unix_ms * 1'000 : 0;
}

// Mattermost stores the post of a webhook or of a slash command under the user who set up the webhook or ran
// the command. In a channel, the import attributes such a post to a bot instead. In a direct conversation or
// a group, the user remains the author, because the bot is not one of its participants.
PersonId author_of_post(const Json& post, const PostContext& context, Directory& directory) {
  const PersonId user = directory.find_or_add_person(text_member(post, "user"));
  const Json& props = member(post, "props");
  if (text_member(props, "from_webhook") != "true" || directory.at(user).is_bot ||
      !directory.at(context.conversation).is_room()) {
    return user;
  }
  const std::string name = first_of({text_member(props, "override_username"), "webhook"});
  return directory.add_person({.key = "webhook:" + name, .name = name, .is_bot = true}, Role::unlisted);
}

struct AddedPost {
  std::string key;
  std::int64_t sent_at_unix_us = 0;
};

// Adds one post to the history, unless it is an automatic notice. For a reply, `thread` is the first post of
// its thread. For any other post, `thread` is empty.
Result<AddedPost> add_post(const Json& post, const AddedPost& thread, const PostContext& context,
                           History& history) {
  const std::int64_t sent_at_unix_us = time_member_us(post, "create_at");
  if (sent_at_unix_us == 0) {
    return std::unexpected(
        fmt::format(R"("create_at" must be a time in milliseconds since 1970, but is "{:.40}")",
                    text_member(post, "create_at")));
  }
  if (const Status checked = check_arrays(post, {"attachments", "reactions", "replies"}); !checked) {
    return std::unexpected(checked.error());
  }
  // An export has no ids for posts, so a post's key consists of its time and its author, which no edit
  // changes.
  const std::string user = text_member(post, "user");
  const std::string key = fmt::format("{}:{}", sent_at_unix_us / 1'000, user);
  if (const std::string type = text_member(post, "type"); type.starts_with("system_")) {
    history.report().add(Reason::system_message, type);
    return AddedPost{key, sent_at_unix_us};
  }
  if (sent_at_unix_us < thread.sent_at_unix_us) {
    history.report().add(Reason::reply_time_changed, history.directory().title(context.conversation));
  }
  Message message{.conversation = context.conversation,
                  .key = key,
                  .author = author_of_post(post, context, history.directory()),
                  .sent_at_unix_us = std::max(sent_at_unix_us, thread.sent_at_unix_us),
                  .edited_at_unix_us = time_member_us(post, "edit_at"),
                  .thread_key = thread.key,
                  .is_pinned = flag_member(post, "is_pinned")};
  add_mattermost_text(post, context, message, history);
  add_mattermost_reactions(post, message, history);
  history.report().add(Reason::unsupported, "bookmark of a message", list_member(post, "flagged_by").size());
  if (const Status attached = attach_mattermost_files(post, context, message, history.report()); !attached) {
    return std::unexpected(attached.error());
  }
  const auto added_key = history.add(std::move(message));
  if (!added_key) {
    return std::unexpected(added_key.error());
  }
  return AddedPost{*added_key, sent_at_unix_us};
}

}  // namespace

std::string mattermost_channel_key(std::string_view team, std::string_view name) {
  return fmt::format("{}/{}", team, name);
}

Status add_mattermost_thread(const Json& post, const PostContext& context, History& history) {
  const auto first = add_post(post, {}, context, history);
  if (!first) {
    return std::unexpected(first.error());
  }
  for (const Json& reply : list_member(post, "replies")) {
    if (const auto added = add_post(reply, *first, context, history); !added) {
      return std::unexpected(added.error());
    }
  }
  return {};
}

}  // namespace parley::importer
