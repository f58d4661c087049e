#include "cli/chat/chat_transcript.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/terminal_escaping.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

constexpr std::string_view kIndent = "      ";

}  // namespace

bool ChatTranscript::is_in_this_conversation(const v1::Message& message) const {
  if (message.room_id() != 0 || parties_.room_id != 0) {
    return message.room_id() == parties_.room_id;
  }
  return (message.sender_id() == parties_.own_id && message.recipient_id() == parties_.peer_id) ||
         (message.sender_id() == parties_.peer_id && message.recipient_id() == parties_.own_id);
}

std::optional<std::string> ChatTranscript::line_for_message(const v1::Message& message) {
  if (!is_in_this_conversation(message)) {
    if (!is_addressed_to(message, parties_.own_id) || !announced_ids_.insert(message.id()).second) {
      return std::nullopt;
    }
    const std::string sender = base::escape_line(message.sender());
    if (message.room_id() != 0) {
      return fmt::format("-- {} mentioned you in #{}", sender, base::escape_line(message.details().room()));
    }
    return fmt::format("-- {0} wrote to you; see: parley history {0}", sender);
  }
  if (!shown_ids_.insert(message.id()).second) {
    return std::nullopt;
  }
  const bool is_own = message.sender_id() == parties_.own_id;
  if (message.room_id() != 0 ? !is_own : message.recipient_id() == parties_.own_id && !message.read()) {
    unread_ids_.push_back(message.id());
  }
  return fmt::format("{} {}{}: {}", local_hour_minute(message.sent_at()),
                     is_own ? "you" : base::escape_line(sender_label(message)), format_annotations(message),
                     base::escape_multiline(message.body(), kIndent));
}

std::optional<std::string> ChatTranscript::line_for_event(const v1::WatchResponse& event) {
  if (event.has_message()) {
    return line_for_message(event.message());
  }
  if ((event.has_message_changed() && is_in_this_conversation(event.message_changed().message())) ||
      (event.has_room_changed() && event.room_changed().room().id() == parties_.room_id)) {
    return "-- " + format_event(event);
  }
  if (event.deleted().conversation_id() != 0) {
    return line_for_erasure(event.deleted());
  }
  if (event.has_account_gone() && event.account_gone().account_id() == parties_.peer_id) {
    return fmt::format("-- the account {} was deleted", base::escape_line(parties_.peer));
  }
  return std::nullopt;
}

std::optional<std::string> ChatTranscript::line_for_erasure(const v1::MessagesDeleted& erased) const {
  const auto count = std::ranges::count_if(erased.message_ids(),
                                           [this](std::uint64_t id) { return shown_ids_.contains(id); });
  if (count == 0) {
    return std::nullopt;
  }
  return count == 1 ? "-- a message shown earlier was erased"
                    : fmt::format("-- {} messages shown earlier were erased", count);
}

std::vector<std::uint64_t> ChatTranscript::take_unread() { return std::exchange(unread_ids_, {}); }

}  // namespace parley::cli
