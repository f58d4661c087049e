// DeliveryRules decides whether a message notifies an account or triggers a hook, and whether the account has
// read the message (docs/delivery.md, What is due). A scan uses these rules to find what is due, and they are
// checked again before each delivery attempt.
//
// A DeliveryRules object caches what it looks up, so it must not outlive its read snapshot. Private to chat,
// and used only on the thread that uses the Reader.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "chat/model/delivery_types.h"
#include "chat/tables/integrations/delivery_queries.h"
#include "chat/tables/store.h"

namespace parley::chat {

// Everything about a message that the rules depend on, except for its text.
struct MessageFacts {
  MessageLocation location;
  AccountId sender;
  std::int64_t sent_at_unix_ms = 0;
  std::int64_t edited_at_unix_ms = 0;
  MessageId thread;  // The thread in which the message is a reply, or none.
  AccountId quoted;  // The author of the message that this message quotes, or none.
  StoredMentions mentions;
  bool is_retracted = false;
  bool is_imported = false;

  [[nodiscard]] Position position() const { return Position(location.id.value()); }
  [[nodiscard]] bool is_in_room() const { return is_room_lane(location.lane); }
  // Returns the Notice::topic for this message: its thread if it is a thread-only reply, or else none.
  [[nodiscard]] MessageId topic() const { return is_thread_only(location.lane) ? thread : MessageId(); }
};

// Returns the facts of each send. `sends` must be sorted by id, and must skip no message in its id range.
[[nodiscard]] std::vector<MessageFacts> load_facts(Store& store,
                                                   std::span<const DeliveryQueries::Send> sends);
// Returns nullopt if the message does not exist.
[[nodiscard]] std::optional<MessageFacts> find_facts(Store& store, MessageId id);

class DeliveryRules {
 public:
  using Member = DeliveryQueries::Member;

  explicit DeliveryRules(Store& store) : store_(store) {}

  [[nodiscard]] const std::optional<Member>& find_member(RoomId room, AccountId account);
  // Whether the member's settings ask for notifications of all messages in the room, apart from thread-only
  // replies.
  [[nodiscard]] bool wants_all_messages(const Member& member);

  // The next three functions do not check whether the account has a subscription.
  [[nodiscard]] bool direct_message_notifies(const MessageFacts& message, AccountId account);
  [[nodiscard]] bool room_message_notifies(const MessageFacts& message, const Member& member);
  // Whether an edit at a position from `first` to `last` added a mention that still notifies the member.
  [[nodiscard]] bool edit_notifies(const MessageFacts& message, const Member& member, Position first,
                                   Position last);

  // Whether the member has read a room's message anywhere: in the room itself, in the message's thread, or in
  // the Activity list.
  [[nodiscard]] bool has_read(const MessageFacts& message, const Member& member);
  // Whether the member has read the mention that an edit at or after `first` added to the message.
  [[nodiscard]] bool has_read_edit(const MessageFacts& message, const Member& member, Position first);

  // Whether the hook is enabled, and its bot is neither disabled nor deleted.
  [[nodiscard]] bool is_working(const Hook& hook);
  // Whether the message triggers the hook. The caller must also check is_working() and, for a slash command,
  // the message's text.
  [[nodiscard]] bool triggers(const MessageFacts& message, const Hook& hook);

 private:
  [[nodiscard]] NotificationLevel level_of(AccountId account, ConversationId conversation);
  // Returns the member's read position in the thread, or nullopt if the member does not follow the thread.
  [[nodiscard]] std::optional<MessageId> thread_read_position(MessageId thread, const Member& member);

  Store& store_;
  std::map<std::pair<RoomId, AccountId>, std::optional<Member>> members_;
  std::map<std::pair<ConversationId, AccountId>, NotificationLevel> levels_;
  std::map<std::pair<MessageId, AccountId>, std::optional<MessageId>> thread_read_positions_;
};

// Returns the value that `cache` has for `key`. If it has none yet, stores the result of `look_up()` first.
template <class Key, class Value>
const Value& find_or_look_up(std::map<Key, Value>& cache, const Key& key, const auto& look_up) {
  const auto found = cache.find(key);
  return found != cache.end() ? found->second : cache.emplace(key, look_up()).first->second;
}

}  // namespace parley::chat
