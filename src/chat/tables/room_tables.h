// The tables for rooms, message details and profiles:
// - RoomTable holds the rooms, their memberships and mentions.
// - MessageDetailTable holds the optional parts of messages: replies, pins, edit history and reactions.
// - ProfileTable holds each account's display name and "about" text.
//
// These tables exist from state format 2 on. Private to chat, and used only on the thread that owns the
// Store.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/event.h"
#include "chat/model/room_types.h"
#include "chat/sqlite/statements.h"
#include "chat/tables/bounded_cache.h"

namespace parley::chat {

class RoomTable {
 public:
  RoomTable(SQLite::Database& db, const StateFormat& format, std::size_t cache_limit)
      : sql_(db, format, StateFormat::teams),
        additions_(db, format, StateFormat::fourth),
        rooms_(cache_limit),
        member_lists_(cache_limit) {}
  void clear_cache();

  // The results of both functions are cached, so that sending to a room normally needs no query. find()
  // returns nullptr if the room does not exist.
  [[nodiscard]] std::shared_ptr<const Room> find(RoomId id);
  [[nodiscard]] RoomMemberList member_list(RoomId id);
  // Returns the room whose normalized name is `key`, or none if there is no such room.
  [[nodiscard]] RoomId find_by_key(const std::string& key);
  // Returns, in id order, the open rooms and the private rooms of which `account` is a member.
  [[nodiscard]] std::vector<RoomId> visible_to(AccountId account, RoomId after, std::size_t limit);
  void insert(const Room& room, const std::string& key);
  // Writes the name, the topic, `by_invitation` and `is_archived`, and the key if one is given.
  void update(const Room& room, const std::optional<std::string>& key);

  [[nodiscard]] std::optional<RoomMembership> find_membership(RoomId room, AccountId account);
  [[nodiscard]] std::vector<RoomMembership> memberships_in(RoomId room, AccountId after, std::size_t limit);
  [[nodiscard]] std::vector<RoomMembership> memberships_of(AccountId account, RoomId after,
                                                           std::size_t limit);
  [[nodiscard]] std::size_t count_memberships_of(AccountId account);
  // Returns the room's owners first and then its other members, each in the order in which they joined.
  [[nodiscard]] std::vector<RoomMembership> first_by_rank(RoomId room, std::size_t limit);
  // Like first_by_rank(), but skips the members whose accounts are disabled or deleted.
  [[nodiscard]] std::vector<RoomMembership> first_active_by_rank(RoomId room, std::size_t limit);
  // Inserting and erasing update the cached member list, so that a large room is not read again (rule 9).
  void insert_memberships(RoomId room, const std::vector<RoomMembership>& memberships);
  void erase_memberships(RoomId room, std::vector<AccountId> accounts);
  void update_membership(const RoomMembership& membership);

  // An addition records that another member put `account` into a room. The record is kept until the account
  // reads, mutes or leaves that room.
  void insert_addition(AccountId account, RoomId room, AccountId added_by);
  void erase_addition(AccountId account, RoomId room);
  [[nodiscard]] std::size_t count_additions(AccountId account, AccountId added_by);

  // Pass none as `account` for a mention of @all.
  void insert_mention(RoomId room, AccountId account, MessageId message, AccountId sender);
  // Counts the member's unread mentions by other accounts, up to base::kMaxUnreadCounted.
  [[nodiscard]] std::uint32_t count_mentions(const RoomMembership& membership);

 private:
  void add_to_member_count(RoomId room, std::int64_t delta);

  Statements sql_;
  Statements additions_;
  BoundedCache<RoomId, std::shared_ptr<const Room>> rooms_;
  BoundedCache<RoomId, RoomMemberList> member_lists_;
};

struct MessageDetailRow {
  MessageId message;
  Position version;  // The position of the last change to the message.
  MessageId reply_to;
  std::int64_t edited_at_unix_ms = 0;
  bool is_retracted = false;
  ConversationId pinned_in;  // None if not pinned. The value -1 marks an orphaned row.
  std::string mentioned;     // Account ids, encoded by append_ids().
};

struct ReactionRow {
  Position position;
  AccountId account;
  std::string emoji;
};

struct OriginalText {
  Position replaced_at;
  std::string body;
};

class MessageDetailTable {
 public:
  MessageDetailTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::teams) {}

  // Returns nullopt if the message has no details. It then has no edit history or reactions either.
  [[nodiscard]] std::optional<MessageDetailRow> find(MessageId message);
  void put(const MessageDetailRow& row);
  // Erases the details with the edit history and the reactions. Returns the number of rows deleted.
  std::size_t erase(MessageId message);
  // Marks the details of an erased message as orphaned. A message can have hundreds of reactions, so a later
  // Sweep erases the details (rule 9). Returns the number of rows changed.
  std::size_t mark_orphaned(MessageId message);
  // Returns a message whose details are orphaned, or none if there is no such message. The result is cached.
  [[nodiscard]] MessageId first_orphaned();
  void clear_cache() { first_orphaned_.reset(); }
  [[nodiscard]] std::vector<MessageId> pinned_in(ConversationId conversation);

  // Both functions return the oldest row first.
  [[nodiscard]] std::vector<EarlierText> earlier_texts(MessageId message);
  [[nodiscard]] std::vector<ReactionRow> reactions(MessageId message);
  void insert_earlier_text(MessageId message, Position replaced_at, const EarlierText& text);
  // Returns the text that an edited message was first sent with.
  [[nodiscard]] std::optional<OriginalText> original_text(MessageId message);
  void set_original_text(const OriginalText& text);
  void insert_reaction(MessageId message, const ReactionRow& reaction);
  void erase_reaction(MessageId message, Position position);

 private:
  Statements sql_;
  std::optional<MessageId> first_orphaned_;
};

struct ProfileRow {
  std::string display_name;
  std::string key;  // The normalized display name, for searching.
  std::string about;
  bool operator==(const ProfileRow&) const = default;
};

class ProfileTable {
 public:
  ProfileTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::teams), accounts_(db, format, StateFormat::first) {}

  // Returns an empty row if the account has no profile.
  [[nodiscard]] ProfileRow find(AccountId account);
  void put(AccountId account, const ProfileRow& row);
  void erase(AccountId account);
  // Returns, in id order, the accounts that are not deleted and whose name or display name contains `key`.
  // Punctuation in account names is ignored.
  [[nodiscard]] std::vector<AccountId> matching(const std::string& key, AccountId after, std::size_t limit);

 private:
  Statements sql_;
  Statements accounts_;
};

}  // namespace parley::chat
