// MessageEraser erases selected messages of one conversation, with all rows that depend on them. If a
// selected message starts a thread that has replies which are not selected, the message is retracted instead.
//
// A message can have thousands of dependent rows. They are deleted first, over several commands if necessary,
// and the message's own row goes last. The eraser thus leaves no dependent row without its message, and the
// next command can simply start with the same message again. Private to chat, and used only on the apply
// thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

// Selects the messages to erase. Set one of the two fields, but not both.
struct ErasureRule {
  AccountId account;  // Selects the account's messages, and its reactions to other messages.
  // Selects the messages with a lower id than `below.id`, and those sent before `below.unix_ms`.
  ExpiryBounds below;

  [[nodiscard]] bool selects(const ErasureCandidate& message) const {
    // Use the client's time (from the request id) if it is later, so that a message does not expire early
    // because the leader's clock was behind when the message was sent.
    const std::int64_t sent_unix_ms = std::max(message.sent_at_unix_ms, message.request_id.unix_ms());
    return message.sender == account || message.id < below.id || sent_unix_ms < below.unix_ms;
  }
};

inline constexpr ErasureRule kEraseAllMessages{.below = {.id = kMaxMessageId}};

class MessageEraser {
 public:
  // `budget` is the number of rows that the command at `position` may still touch. The eraser reduces it.
  MessageEraser(Store& store, const FormatLimits& limits, Position position, const ErasureRule& rule,
                std::size_t& budget)
      : store_(store), limits_(limits), position_(position), rule_(rule), budget_(budget) {}

  // Erases messages from the cursor on, and moves the cursor. Returns whether the conversation is finished.
  [[nodiscard]] bool advance(ErasureCursor& cursor);
  // Updates the messages that have lost replies or reactions, and returns the event for all changes, if there
  // were any. Must be called once, after advance().
  [[nodiscard]] std::optional<EventRecord> finish(ConversationId conversation);

 private:
  // Each of these functions returns false if it could not finish, for example because the row budget ran out.
  // A later command must then continue the work.
  [[nodiscard]] bool advance_in_lane(ErasureCursor& cursor);
  [[nodiscard]] bool erase_with_replies(MessageId id);
  [[nodiscard]] bool erase(const MessageRow& message);
  [[nodiscard]] bool retract(const MessageRow& message);
  [[nodiscard]] bool erase_mentions_and_reactions(const MessageRow& message);
  [[nodiscard]] bool erase_items(MessageId id, bool is_thread);
  [[nodiscard]] bool erase_followers(MessageId thread);

  void erase_details(MessageId id);
  void note_change(MessageId id, std::uint32_t erased_replies);
  // Deducts `rows` from the budget. Returns whether any budget remains.
  bool charge(std::size_t rows);

  Store& store_;
  const FormatLimits& limits_;
  Position position_;
  ErasureRule rule_;
  std::size_t& budget_;
  std::vector<MessageId> erased_;
  std::map<MessageId, std::uint32_t> changed_;  // For each changed message, how many replies it has lost.
  MessageId retracted_;
};

}  // namespace parley::chat
