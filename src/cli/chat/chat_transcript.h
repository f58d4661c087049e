// ChatTranscript turns messages and events into the lines that `parley chat` displays. A message can arrive
// through the history, the watch and the response to a send, but it is displayed only once. The class does no
// I/O.
//
// Used only on the main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "parley/v1/api.pb.h"

namespace parley::cli {

// Identifies the open conversation, which is either a direct conversation or a room.
struct ChatParties {
  std::uint64_t own_id = 0;
  std::uint64_t peer_id = 0;
  std::string peer;           // The other account's name, "#room", or a group such as "bob,cy".
  std::uint64_t room_id = 0;  // Zero for a direct conversation.
};

class ChatTranscript {
 public:
  explicit ChatTranscript(ChatParties parties) : parties_(std::move(parties)) {}

  // Returns the line to display, or nullopt if the message was already displayed. For a message of another
  // conversation, returns a short notice if this account is the message's recipient or is mentioned, and
  // otherwise nullopt.
  [[nodiscard]] std::optional<std::string> line_for_message(const v1::Message& message);
  // If the event is a new message, returns the result of line_for_message(). Any other event yields a line
  // only if it changes this conversation's messages or room, if it erases displayed messages, or if it
  // reports that the account `parties().peer_id` was deleted.
  [[nodiscard]] std::optional<std::string> line_for_event(const v1::WatchResponse& event);

  // Returns the ids of displayed incoming messages that must be marked as read. Each id is returned once.
  [[nodiscard]] std::vector<std::uint64_t> take_unread();

  [[nodiscard]] const ChatParties& parties() const { return parties_; }

 private:
  [[nodiscard]] bool is_in_this_conversation(const v1::Message& message) const;
  [[nodiscard]] std::optional<std::string> line_for_erasure(const v1::MessagesDeleted& erased) const;

  ChatParties parties_;
  std::set<std::uint64_t> shown_ids_;      // The displayed messages of this conversation.
  std::set<std::uint64_t> announced_ids_;  // Messages of other conversations for which a line was printed.
  std::vector<std::uint64_t> unread_ids_;
};

}  // namespace parley::cli
