// Private to chat: rooms with their seats and mentions (RoomTable), what most messages do not have
// (DetailTable), what people say of themselves (ProfileTable).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/bounded_cache.h"
#include "chat/event.h"
#include "chat/rooms.h"
#include "chat/statements.h"

namespace parley::chat {

class RoomTable {
 public:
  RoomTable(SQLite::Database& db, const StateFormat& format, std::size_t cache_limit)
      : sql_(db, format, StateFormat::teams),
        additions_(db, format, StateFormat::fourth),
        rooms_(cache_limit),
        listeners_(cache_limit) {}
  void forget_cached();

  // Both are kept in memory: a send asks SQLite nothing.
  [[nodiscard]] std::shared_ptr<const Room> find(RoomId id);
  [[nodiscard]] Listeners listeners(RoomId id);
  // None: nobody has it.
  [[nodiscard]] RoomId with_key(const std::string& key);
  // Open ones and the account's own.
  [[nodiscard]] std::vector<RoomId> known_to(AccountId account, RoomId after, std::size_t limit);
  void insert(const Room& room, const std::string& key);
  // All but its count of members.
  void update(const Room& room, const std::optional<std::string>& key);

  [[nodiscard]] std::optional<Seat> seat(RoomId room, AccountId account);
  [[nodiscard]] std::vector<Seat> seats_in(RoomId room, AccountId after, std::size_t limit);
  [[nodiscard]] std::vector<Seat> seats_of(AccountId account, RoomId after, std::size_t limit);
  [[nodiscard]] std::size_t count_seats_of(AccountId account);
  // Owners, then the others; both by how long they have been there.
  [[nodiscard]] std::vector<Seat> first_by_rank(RoomId room, std::size_t limit);
  // Like first_by_rank(), but skips the members whose accounts are disabled or deleted.
  [[nodiscard]] std::vector<Seat> first_active_by_rank(RoomId room, std::size_t limit);
  // Inserting and erasing update the cached listeners, so that a large room is not read again (rule 9).
  void insert_seats(RoomId room, const std::vector<Seat>& seats);
  void erase_seats(RoomId room, std::vector<AccountId> accounts);
  void update_seat(const Seat& seat);

  // An addition records that another member put `account` into a room. The record is kept until the account
  // reads, mutes or leaves that room.
  void insert_addition(AccountId account, RoomId room, AccountId added_by);
  void erase_addition(AccountId account, RoomId room);
  [[nodiscard]] std::size_t count_additions(AccountId account, AccountId added_by);

  // No account: everybody.
  void insert_mention(RoomId room, AccountId account, MessageId message, AccountId sender);
  [[nodiscard]] std::uint32_t count_mentions(const Seat& seat);

 private:
  void add_to_member_count(RoomId room, std::int64_t more);

  Statements sql_;
  Statements additions_;
  BoundedCache<RoomId, std::shared_ptr<const Room>> rooms_;
  BoundedCache<RoomId, Listeners> listeners_;
};

struct DetailRow {
  MessageId message;
  Position version;
  MessageId reply_to;
  std::int64_t edited_at_unix_ms = 0;
  bool is_retracted = false;
  ConversationId pinned_in;  // none: not pinned; -1: abandoned
  std::string mentioned;     // append_ids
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

class DetailTable {
 public:
  DetailTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::teams) {}

  // Nothing: it has no earlier text and no reaction either.
  [[nodiscard]] std::optional<DetailRow> find(MessageId message);
  void put(const DetailRow& row);
  // With earlier texts and reactions; how many rows.
  std::size_t erase(MessageId message);
  // Of a message that has gone: they may be many, and are left to a sweep (rule 9). How many rows.
  std::size_t abandon(MessageId message);
  // None: there is none. Kept in memory.
  [[nodiscard]] MessageId first_abandoned();
  void forget_cached() { first_abandoned_.reset(); }
  [[nodiscard]] std::vector<MessageId> pinned_in(ConversationId conversation);

  // Both oldest first.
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
  std::optional<MessageId> first_abandoned_;
};

struct ProfileRow {
  std::string display_name;
  std::string key;
  std::string about;
  bool operator==(const ProfileRow&) const = default;
};

class ProfileTable {
 public:
  ProfileTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::teams), accounts_(db, format, StateFormat::first) {}

  [[nodiscard]] ProfileRow find(AccountId account);
  void put(AccountId account, const ProfileRow& row);
  void erase(AccountId account);
  // The living of whose names `key` is a part, by id.
  [[nodiscard]] std::vector<AccountId> matching(const std::string& key, AccountId after, std::size_t limit);

 private:
  Statements sql_;
  Statements accounts_;
};

}  // namespace parley::chat
