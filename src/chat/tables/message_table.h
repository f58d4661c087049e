// MessageTable stores the messages of all direct conversations and rooms. Private to chat, and used only on
// the thread that owns the Store.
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
#include "chat/tables/insert_buffer.h"
#include "chat/tables/lane_cache.h"

namespace parley::chat {

// The highest possible message id, which is the largest integer that SQLite can store.
inline constexpr MessageId kMaxMessageId(std::numeric_limits<std::int64_t>::max());
// A `limit` that returns all rows.
inline constexpr std::size_t kNoRowLimit = std::numeric_limits<std::int64_t>::max();

struct MessageRow {
  MessageLocation location;
  AccountId sender;
  std::int64_t sent_at_unix_ms = 0;
  base::RequestId request_id;
  std::string body;

  // Only imported messages have no request id.
  [[nodiscard]] bool is_imported() const { return request_id.is_none(); }

  [[nodiscard]] auto columns() const {
    return std::make_tuple(location.id, location.conversation, location.lane, sender, sent_at_unix_ms,
                           to_sql_blob(request_id.bytes), std::cref(body));
  }
};

struct MessageSender {
  MessageId id;
  AccountId sender;
};

// New messages are buffered in memory and inserted in batches. Each method of this class flushes the buffer
// before it runs a statement that could match a buffered message.
class MessageTable {
 public:
  MessageTable(SQLite::Database& db, RowHashHints& hints);

  void flush_pending_rows() { pending_.flush(); }
  [[nodiscard]] std::uint64_t pending_rows_hash() const { return pending_.hash(); }
  void clear_cache() { pending_.discard(); }
  // Makes last_below() and highest_lane() cache their results in lane_cache(), which is null until this call.
  // The caller must then pass every LaneChange to that cache. Only for a connection that changes no rows.
  void enable_lane_cache() { lane_cache_.emplace(); }
  [[nodiscard]] LaneCache* lane_cache() { return lane_cache_ ? &*lane_cache_ : nullptr; }

  void insert(MessageRow row);
  void move_to_lane(const MessageLocation& from, Lane lane);
  void set_body(MessageId id, const std::string& body);
  void erase(MessageId id);

  [[nodiscard]] std::optional<MessageLocation> location(MessageId id);
  [[nodiscard]] std::optional<MessageRow> find(MessageId id);
  // Like find(), for an id that an index has listed. Throws if the message is missing.
  [[nodiscard]] MessageRow find_listed(MessageId id);
  // first_above() returns the lane's lowest message id above `bound`. last_below() returns its highest id
  // below `bound`.
  [[nodiscard]] std::optional<MessageId> first_above(ConversationId conversation, Lane lane, MessageId bound);
  [[nodiscard]] std::optional<MessageId> last_below(ConversationId conversation, Lane lane, MessageId bound);
  [[nodiscard]] std::vector<MessageId> oldest_in_lane(ConversationId conversation, Lane lane,
                                                      std::size_t limit);
  // Returns 0 if the conversation has no messages.
  [[nodiscard]] Lane highest_lane(ConversationId conversation);
  [[nodiscard]] std::int64_t count(ConversationId conversation, Lane lane);
  // Returns the newest `limit` messages of a room's lane with an id in (after, last], newest first.
  [[nodiscard]] std::vector<MessageSender> senders_in_room(RoomId room, Lane lane, MessageId after,
                                                           MessageId last, std::size_t limit);
  // Returns up to `limit` messages of all conversations with an id in (after, until], oldest first.
  [[nodiscard]] std::vector<MessageRow> between(Position after, Position until, std::size_t limit);

 private:
  // Flushes the buffered rows and returns `statement`. Every statement that could match a buffered row goes
  // through this function.
  [[nodiscard]] PreparedStatement& flushed(PreparedStatement& statement) {
    pending_.flush();
    return statement;
  }

  RowHashHints& hints_;
  InsertBuffer<MessageRow> pending_;
  std::optional<LaneCache> lane_cache_;
  PreparedStatement move_;
  PreparedStatement erase_;
  PreparedStatement location_;
  PreparedStatement find_;
  PreparedStatement first_above_;
  PreparedStatement last_below_;
  PreparedStatement oldest_in_lane_;
  PreparedStatement highest_lane_;
  PreparedStatement count_;
  PreparedStatement set_body_;
  PreparedStatement senders_;
  PreparedStatement between_;
};

}  // namespace parley::chat
