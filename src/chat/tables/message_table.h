// ConversationTable stores the direct conversations, and MessageTable stores the messages of all
// conversations and rooms. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/request_id.h"
#include "chat/model/lanes.h"
#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/bounded_cache.h"
#include "chat/tables/insert_buffer.h"

namespace parley::chat {

// The highest possible message id, which is the largest integer that SQLite can store.
inline constexpr MessageId kLastMessageId(std::numeric_limits<std::int64_t>::max());
// A `limit` that returns all rows.
inline constexpr std::size_t kMaxMembers = std::numeric_limits<std::int64_t>::max();

// One of an account's direct conversations. `peer` is the other account in the conversation.
struct MemberRow {
  AccountId peer;
  ConversationId conversation;
};

class ConversationTable {
 public:
  ConversationTable(SQLite::Database& db, std::size_t cache_limit);
  void forget_cached();

  [[nodiscard]] std::optional<ConversationId> find(const Pair& pair);
  // Returns nullopt if `id` is not a direct conversation.
  [[nodiscard]] std::optional<Pair> members(ConversationId id);
  // Returns up to `limit` of the account's direct conversations, ordered by peer id and starting after
  // `after_peer`.
  [[nodiscard]] std::vector<MemberRow> of(AccountId account, AccountId after_peer, std::size_t limit);

  void insert(ConversationId id, const Pair& pair);
  void erase(ConversationId id, const Pair& pair);

 private:
  struct PairHash {
    std::size_t operator()(const Pair& pair) const noexcept {
      return static_cast<std::size_t>((pair.low.value() * 0x9e3779b97f4a7c15U) ^ pair.high.value());
    }
  };
  Prepared find_;
  Prepared members_;
  Prepared of_;
  Prepared insert_;
  Prepared insert_member_;
  Prepared erase_;
  Prepared erase_member_;
  BoundedCache<Pair, ConversationId, PairHash> by_pair_;
  BoundedCache<ConversationId, Pair> by_id_;
};

// A message's conversation and lane. They are enough to decide which accounts can see the message.
struct MessagePlace {
  MessageId id;
  ConversationId conversation;
  Lane lane = 0;
};

struct MessageRow {
  MessagePlace place;
  AccountId sender;
  std::int64_t sent_at_unix_ms = 0;
  base::RequestId request_id;
  std::string body;

  [[nodiscard]] auto columns() const {
    return std::make_tuple(place.id, place.conversation, place.lane, sender, sent_at_unix_ms,
                           blob_of(request_id.bytes), std::cref(body));
  }
};

struct MessageSender {
  MessageId id;
  AccountId sender;
};

// New messages are buffered in memory and inserted in batches. Every other operation flushes the buffer
// first.
class MessageTable {
 public:
  MessageTable(SQLite::Database& db, RowHints& hints);

  void write_behind() { behind_.write(); }
  [[nodiscard]] std::uint64_t hash_behind() const { return behind_.hash(); }
  void forget_cached() { behind_.drop(); }

  void insert(MessageRow row);
  void move(const MessagePlace& from, Lane lane);
  void set_body(MessageId id, const std::string& body);
  void erase(MessageId id);

  [[nodiscard]] std::optional<MessagePlace> place(MessageId id);
  [[nodiscard]] std::optional<MessageRow> find(MessageId id);
  // Return the lane's lowest id above `bound` and its highest id below `bound`, respectively.
  [[nodiscard]] std::optional<MessageId> first_above(ConversationId conversation, Lane lane, MessageId than);
  [[nodiscard]] std::optional<MessageId> last_below(ConversationId conversation, Lane lane, MessageId than);
  [[nodiscard]] std::vector<MessageId> first_of(ConversationId conversation, Lane lane, std::size_t limit);
  [[nodiscard]] std::int64_t count(ConversationId conversation, Lane lane);
  // Returns the newest `limit` messages of a room with an id in (after, last], newest first.
  [[nodiscard]] std::vector<MessageSender> senders_in_room(RoomId room, MessageId after, MessageId last,
                                                           std::size_t limit);
  // Returns up to `limit` messages of all conversations with an id in (after, until], oldest first.
  [[nodiscard]] std::vector<MessageRow> between(Position after, Position until, std::size_t limit);

 private:
  // Flushes the buffered rows and returns `statement`. Every statement goes through this function, so that it
  // sees all rows.
  [[nodiscard]] Prepared& on_all(Prepared& statement) {
    behind_.write();
    return statement;
  }

  RowHints& hints_;
  RowsBehind<MessageRow> behind_;
  Prepared move_;
  Prepared erase_;
  Prepared place_;
  Prepared find_;
  Prepared first_above_;
  Prepared last_below_;
  Prepared first_of_;
  Prepared count_;
  Prepared set_body_;
  Prepared senders_;
  Prepared between_;
};

}  // namespace parley::chat
