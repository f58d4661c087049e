#include "cli/terminal/message_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text/count_with_noun.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

constexpr std::string_view kBodyIndent = "        ";

// Returns the word for a protobuf enum value. A value that this release does not know gets the first word.
template <std::size_t Count>
const char* word_for(int value, const std::array<const char*, Count>& words) {
  return words.at(static_cast<std::size_t>(value) < Count ? static_cast<std::size_t>(value) : 0);
}

std::string format_change(const v1::MessageChanged& changed) {
  constexpr std::array kVerbs = {"changed",
                                 "edited",
                                 "deleted",
                                 "reacted to",
                                 "removed a reaction to",
                                 "pinned",
                                 "unpinned",
                                 "deleted a file from"};
  // A retraction has no actor if the message has expired, or if its author was erased.
  if (changed.change() == v1::MESSAGE_CHANGE_RETRACTED && changed.actor().empty()) {
    return fmt::format("[{}] was erased", changed.message().id());
  }
  const std::string& detail =
      changed.change() == v1::MESSAGE_CHANGE_EDITED ? changed.message().body() : changed.emoji();
  return fmt::format("{} {} [{}]{}{}",
                     changed.actor().empty() ? "the operator" : base::escape_line(changed.actor()),
                     word_for(changed.change(), kVerbs), changed.message().id(), detail.empty() ? "" : ": ",
                     base::escape_multiline(detail, kBodyIndent));
}

std::string format_change(const v1::RoomChanged& changed) {
  const v1::Room& room = changed.room();
  if (changed.room_deleted()) {
    return fmt::format("room {} was deleted", room.id());
  }
  if (room.name().empty()) {
    return fmt::format("you are no longer in room {}", room.id());
  }
  if (changed.change() == v1::MEMBER_CHANGE_UNSPECIFIED) {
    return base::escape_line(
        fmt::format("{} updated the room #{}{}{}{}{}", changed.actor().empty() ? "Parley" : changed.actor(),
                    room.name(), room.by_invitation() ? ", private" : "", room.archived() ? ", archived" : "",
                    room.topic().empty() ? "" : ": ", room.topic()));
  }
  constexpr std::array kVerbs = {"changed in", "joined", "left", "gained ownership of", "lost ownership of"};
  return base::escape_line(
      fmt::format("{} {} #{}{}; the room has {}",
                  base::count_with_noun(static_cast<std::uint64_t>(changed.account_ids_size()), "account"),
                  word_for(changed.change(), kVerbs), room.name(),
                  changed.actor().empty() ? "" : " (changed by " + changed.actor() + ")",
                  base::count_with_noun(room.member_count(), "member")));
}

std::string format_change(const v1::PersonalChange& change) {
  switch (change.kind()) {
    case v1::PERSONAL_CHANGE_KIND_ACTIVITY_READ:
      return "you marked activity as read";
    case v1::PERSONAL_CHANGE_KIND_MARKED_UNREAD:
      return fmt::format("you marked [{}] as unread", change.message_id());
    case v1::PERSONAL_CHANGE_KIND_THREAD:
      return fmt::format("you followed, unfollowed or read thread [{}]", change.message_id());
    case v1::PERSONAL_CHANGE_KIND_SAVED:
      return fmt::format("you saved [{}], or removed it from your saved messages", change.message_id());
    case v1::PERSONAL_CHANGE_KIND_HISTORY_IMPORTED:
      return fmt::format("history was imported into conversation {}", change.conversation_id());
    default:
      return "you changed your preferences";
  }
}

std::string format_reply_annotations(const v1::MessageDetails& details) {
  std::string annotations =
      details.thread_id() != 0 ? fmt::format(" (in thread [{}])", details.thread_id()) : "";
  if (details.has_reply_to() && details.reply_to().message_id() != details.thread_id()) {
    annotations += fmt::format(" (reply to [{}])", details.reply_to().message_id());
  }
  if (const std::uint32_t replies = details.thread().reply_count(); replies != 0) {
    annotations += fmt::format(" ({} {})", replies, replies == 1 ? "reply" : "replies");
  }
  return annotations;
}

std::string with_bot_mark(const std::string& name, bool is_bot) { return is_bot ? name + " (bot)" : name; }

}  // namespace

std::string sender_label(const v1::Message& message) {
  return with_bot_mark(message.sender(), message.details().from_bot());
}

std::string format_annotations(const v1::Message& message) {
  const v1::MessageDetails& details = message.details();
  std::string annotations = format_reply_annotations(details);
  annotations += details.has_edited_at() ? " (edited)" : "";
  annotations += details.pinned() ? " (pinned)" : "";
  for (const v1::Reaction& reaction : details.reactions()) {
    annotations += fmt::format(" ({} {})", base::escape_line(reaction.emoji()), reaction.count());
  }
  return annotations + format_file_annotations(message);
}

std::string format_file_annotations(const v1::Message& message) {
  std::string annotations;
  for (const v1::File& file : message.details().files()) {
    const std::string name = message.body() == file.name() ? "" : base::escape_line(file.name()) + ", ";
    annotations +=
        file.gone() ? " (file deleted)"
                    : fmt::format(" (file {}, {}{})", file.id(), name, base::format_size(file.size_bytes()));
  }
  return annotations;
}

std::string format_message(const v1::Message& message) {
  const std::string to = message.room_id() != 0 ? "#" + message.details().room()
                                                : message.recipient() + (message.read() ? "" : " (unread)");
  return fmt::format("[{}] {} {} -> {}{}: {}", message.id(), local_time(message.sent_at()),
                     base::escape_line(sender_label(message)), base::escape_line(to),
                     format_annotations(message), base::escape_multiline(message.body(), kBodyIndent));
}

std::string format_thread_start(const v1::Message& message) {
  if (message.sender_id() != 0) {
    return format_message(message);
  }
  return fmt::format("[{}]{} the first message was sent before you joined", message.id(),
                     format_annotations(message));
}

std::string format_activity_item(const v1::ActivityItem& item) {
  constexpr std::array kKinds = {"other", "mention", "reply", "@all", "thread"};
  const std::string unread =
      item.unread_replies() != 0 ? fmt::format("{} unread", item.unread_replies()) : std::string("unread");
  return fmt::format("{:<7}  {:<10}  {}", word_for(item.kind(), kKinds), item.unread() ? unread : "",
                     format_thread_start(item.message()));
}

std::string format_event(const v1::WatchResponse& event) {
  switch (event.event_case()) {
    case v1::WatchResponse::kMessage:
      return format_message(event.message());
    case v1::WatchResponse::kRead:
      return fmt::format("{} read {}", base::escape_line(event.read().reader()),
                         id_list(event.read().message_ids()));
    case v1::WatchResponse::kDeleted:
      if (event.deleted().message_ids().empty()) {
        return fmt::format("erased reactions to {}", id_list(event.deleted().changed_message_ids()));
      }
      return fmt::format("deleted {}", id_list(event.deleted().message_ids()));
    case v1::WatchResponse::kAccountGone:
      return fmt::format("the account {} was deleted", base::escape_line(event.account_gone().name()));
    case v1::WatchResponse::kMessageChanged:
      return format_change(event.message_changed());
    case v1::WatchResponse::kRoomChanged:
      return format_change(event.room_changed());
    case v1::WatchResponse::kSeatChanged:
      return fmt::format("you have read room {} up to [{}]{}", event.seat_changed().room_id(),
                         event.seat_changed().read_up_to(),
                         event.seat_changed().muted() ? ", and have muted the room" : "");
    case v1::WatchResponse::kProfileChanged:
      return fmt::format("{} updated their profile", base::escape_line(event.profile_changed().name()));
    case v1::WatchResponse::kPersonalChange:
      return format_change(event.personal_change());
    default:
      return fmt::format("unknown event at position {}; upgrade parley to display it", event.position());
  }
}

std::string format_profile(const v1::Profile& profile) {
  const bool has_both = !profile.display_name().empty() && !profile.about().empty();
  const std::string line = fmt::format("{:<16}  {:<6}  {}{}{}", with_bot_mark(profile.name(), profile.bot()),
                                       profile.online() ? "online" : "", profile.display_name(),
                                       has_both ? ": " : "", profile.about());
  return base::escape_line(line.substr(0, line.find_last_not_of(' ') + 1));
}

bool is_addressed_to(const v1::Message& message, std::uint64_t account_id) {
  return message.sender_id() != account_id &&
         (message.recipient_id() == account_id || message.details().mentions_all() ||
          std::ranges::count(message.details().mentioned_ids(), account_id) != 0);
}

}  // namespace parley::cli
