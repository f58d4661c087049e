// MessageSelection is the set of messages that a MessageQuery selects for one caller, apart from paging. It
// is valid only within one read snapshot. Private to src/chat.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.h"
#include "chat/query/lane_merge.h"
#include "chat/query/reader.h"
#include "chat/tables/store.h"

namespace parley::chat {

class MessageSelection {
 public:
  // Returns the selection of the messages that `query` asks for, as `caller` sees them. Fails if `query`
  // names an account or a thread that does not exist, or if the caller may not read the conversation.
  [[nodiscard]] static base::Result<MessageSelection> of(Store& store, AccountId caller,
                                                         const MessageQuery& query);

  // Returns the selected messages that follow `from` in the requested order. The result may end after `limit`
  // messages even if more messages are selected, so the caller must not rely on getting more.
  [[nodiscard]] LaneMerge merge(bool newest_first, MessageId from, std::size_t limit) const;
  // Returns the last selected message that was sent before `unix_ms`, or none. The binary search assumes that
  // send times rise with ids, which may be untrue if a leader's clock was set back. For example, if the send
  // times are 10, 30, 15 and 40, a search for 20 may return the message sent at 10 or the message sent at 15.
  [[nodiscard]] MessageId last_sent_before(std::int64_t unix_ms) const;
  // Returns the newest kMaxJoinsPerPage join notices strictly between the two positions, except those in a
  // hidden past. The result is empty unless the selection is a room's history.
  [[nodiscard]] std::vector<JoinNotice> joins_between(MessageId after, MessageId before) const;

 private:
  struct Lanes {
    ConversationId conversation;
    std::vector<Lane> lanes;
  };

  MessageSelection(Store& store, AccountId caller) : store_(&store), caller_(caller) {}
  [[nodiscard]] base::Result<void> select(const MessageQuery& query);
  [[nodiscard]] base::Result<void> select_room(const MessageQuery& query);
  [[nodiscard]] base::Result<void> select_thread(const MessageQuery& query);
  void select_pinned(ConversationId conversation);
  // Whether the caller can see the message, which must belong to the selected conversation.
  [[nodiscard]] bool is_visible(MessageId id) const;
  void add_replies(LaneMerge& replies, bool newest_first, MessageId from, std::size_t limit) const;

  Store* store_;
  AccountId caller_;
  // Where the messages come from: a set of lanes, a list of pinned messages, or a thread. Only one of these
  // three fields is in use.
  std::vector<Lanes> lanes_;
  std::vector<MessageId> pinned_;
  MessageId thread_;
  RoomId room_;           // None unless the messages are in a room.
  MessageId only_above_;  // In a room, only messages with a higher id are selected.
};

}  // namespace parley::chat
