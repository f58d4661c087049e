// DeliveryQueries holds the SQL with which a Reader finds out which pushes and calls to hooks are due
// (docs/delivery.md). It has no table of its own, and changes no rows.
//
// Every query returns no rows before state format 7. Only a Reader may use this class. The state machine
// buffers new messages in memory before it inserts them, and these queries would miss the buffered messages.
// A Reader writes nothing, so it has no buffered messages. Private to chat, and used only on the thread that
// owns the Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/model/integration_types.h"
#include "chat/model/lanes.h"
#include "chat/model/room_types.h"
#include "chat/sqlite/statements.h"
#include "chat/tables/attention/deferred_change_table.h"

namespace parley::chat {

class DeliveryQueries {
 public:
  struct Subscriber {
    SubscriptionId id;
    Position version;
    AccountId account;
    std::string endpoint;
  };
  // A row of the table `message`, without the body.
  struct Send {
    MessageLocation location;
    AccountId sender;
    std::int64_t sent_at_unix_ms = 0;
    bool is_imported = false;
  };
  struct Edit {
    Position position;
    MessageId message;
  };
  struct ThreadReply {
    MessageId message;
    MessageId thread;
  };
  // A room membership, with the notification level that the member has chosen for the room.
  struct Member {
    RoomMembership membership;
    NotificationLevel level = NotificationLevel::unspecified;
  };

  DeliveryQueries(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v7_integrations) {}

  // Returns the first `limit` subscriptions, in order of id.
  [[nodiscard]] std::vector<Subscriber> subscribers(std::size_t limit);
  [[nodiscard]] bool has_subscription(AccountId account);
  // Returns the first `limit` outgoing hooks and slash commands, in order of id. Includes disabled hooks.
  [[nodiscard]] std::vector<Hook> calling_hooks(std::size_t limit);

  // The next four functions return the rows with a position in (after, until], oldest first.
  [[nodiscard]] std::vector<Send> sends(Position after, Position until, std::size_t limit);
  [[nodiscard]] std::vector<Edit> edits(Position after, Position until, std::size_t limit);
  [[nodiscard]] std::vector<ThreadReply> thread_replies(Position after, Position until);
  [[nodiscard]] std::vector<MessageId> messages_beginning_with_slash(Position after, Position until);

  // The next three functions return only accounts that have a subscription, in order of account id.
  [[nodiscard]] std::vector<Member> subscribed_members(RoomId room);
  // Returns the members who have chosen the level `all`. Does not read the room's other members.
  [[nodiscard]] std::vector<Member> subscribed_members_with_level_all(RoomId room);
  // Includes followers who have left the room since they began to follow.
  [[nodiscard]] std::vector<AccountId> subscribed_followers(MessageId thread);

  [[nodiscard]] std::vector<DeferredChange> deferred_changes_of(MessageId message);
  // Counts up to `limit` of the account's unread direct messages. Skips conversations with level `nothing`.
  [[nodiscard]] std::size_t count_unread_direct_messages(AccountId account, std::size_t limit);

 private:
  Statements sql_;
};

}  // namespace parley::chat
