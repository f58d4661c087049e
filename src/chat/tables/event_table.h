// EventTable stores recent events, so that they can be replayed to a watch that resumes. It does not store
// MessageSent events, which are rebuilt from the message rows, or SessionsEnded events, which are never
// replayed. The table is bounded and replicated, so a replay reaches equally far back on every node. Private
// to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/request_id.h"
#include "chat/model/event.h"
#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/account_table.h"

namespace parley::chat {

// The stored form of one command's event. expand_event() turns a record into several Events if different
// accounts must see different content.
struct EventRecord {
  // The messages of one sender that were marked as read. `sender` is none if the sender has deleted its own
  // copy of the messages, or if its account is deleted. The sender then receives no event for these messages.
  struct SenderGroup {
    AccountId sender;
    std::vector<MessageId> ids;
  };
  struct ReadPayload {
    std::vector<SenderGroup> groups;
  };
  struct DeletedPayload {
    std::vector<MessageId> ids;
    // From format 9 on, set if a task has erased the messages for everybody.
    ConversationId conversation;
    std::vector<MessageId> changed_ids;  // The messages that remain, but have lost replies or reactions.
  };
  struct AccountDeletedPayload {
    std::vector<AccountId> notified;
  };
  // The next three payloads hold no message text, room name or profile text. Their events are filled in from
  // the current rows, so that a replay cannot reveal text that has since been deleted.
  struct MessagePayload {
    MessageId message;
    MessageChange change{};
    std::string emoji;
  };
  struct RoomPayload {
    RoomId room;
    MemberChange change{};
    std::vector<AccountId> accounts;
  };
  struct ProfilePayload {};
  // Lists the accounts whose activity items a Sweep may have changed. A Sweep changes such items when it
  // applies deferred changes, and when it updates a thread's followers after replies were erased. From format
  // 6 on.
  struct LateActivityPayload {
    RoomId room;  // None if the changes were in several rooms.
    std::vector<AccountId> accounts;
  };
  // An import has finished adding messages to the conversation. From format 8 on.
  struct ImportPayload {
    ConversationId conversation;
  };

  Position position;
  // Usually the account that caused the event, or none if no account did. For some events, such as the
  // deletion of an account or a change to a profile, it is the affected account.
  AccountId author;
  base::RequestId request_id;
  std::variant<ReadPayload, DeletedPayload, AccountDeletedPayload, MessagePayload, RoomPayload,
               MemberStateChanged, ProfilePayload, PersonalChange, LateActivityPayload, ImportPayload>
      payload;
};

class EventTable {
 public:
  explicit EventTable(SQLite::Database& db);

  // Stores the event, and returns the size in bytes of its encoded payload.
  [[nodiscard]] std::int64_t insert(const EventRecord& record);
  struct Dropped {
    Position position;
    std::int64_t size_bytes = 0;
  };
  [[nodiscard]] std::optional<Dropped> drop_oldest();
  // Returns up to `limit` records with a position in (after, until], oldest first.
  [[nodiscard]] std::vector<EventRecord> between(Position after, Position until, std::size_t limit);

 private:
  PreparedStatement insert_;
  PreparedStatement oldest_;
  PreparedStatement erase_;
  PreparedStatement between_;
};

}  // namespace parley::chat
