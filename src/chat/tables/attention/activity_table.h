// ActivityTable holds each account's activity items, the counters of those items, and the account's
// departures from rooms. An item is *obsolete* if its account has left the room since it got the item
// (chat/tables/attention/membership_key.h). The SQL tables for these three kinds of data exist from state
// format 5 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/sqlite/statements.h"
#include "chat/tables/attention/membership_key.h"

namespace parley::chat {

struct ActivityRow {
  AccountId account;
  Position order;  // The position by which the account's items are sorted.
  // Whether the item is for a followed thread, as opposed to a mention or a quote. A thread's item can have
  // the same `order` as the item for a mention in a reply, and the same `message` as the item for a mention
  // in the first message. Lookups by `order` or `message` therefore also need this flag.
  bool is_thread = false;
  MessageId message;
  ActivityKind kind{};
  RoomId room;
  Position joined_at;  // When the account joined the room. The item is obsolete once that membership ends.
  bool is_unread = false;
};

// The queries of this class also return obsolete items, unless their comments say otherwise.
class ActivityTable {
 public:
  ActivityTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v5_activity) {}

  [[nodiscard]] std::optional<ActivityRow> find(AccountId account, MessageId message, bool is_thread);
  // Returns the items of all accounts for one message or thread, in order of account id.
  [[nodiscard]] std::vector<ActivityRow> of_message(MessageId message, bool is_thread, std::size_t limit);
  // If `message` quotes another message, the author of the quoted message can have an activity item for the
  // quote. Returns that author's account, or none if there is no such item.
  [[nodiscard]] AccountId quoted_by(MessageId message);
  // Returns the account's items whose pair (order, is_thread) is below the given pair, newest first.
  [[nodiscard]] std::vector<ActivityRow> before(AccountId account, Position order, bool is_thread,
                                                bool unread_only, std::size_t limit);
  [[nodiscard]] std::optional<ActivityRow> oldest_read(AccountId account);
  // Returns the member's oldest unread item in the member's room, provided that the member has more than
  // `kept` unread items in that room.
  [[nodiscard]] std::optional<ActivityRow> oldest_unread_beyond(const MembershipKey& member,
                                                                std::size_t kept);
  [[nodiscard]] std::vector<ActivityRow> oldest_unread(AccountId account, Position up_to, std::size_t limit);

  // Replaces the item `stored` with `wanted`, and updates the account's counters. Pass nullopt as `stored` to
  // insert an item, or as `wanted` to erase one. `stored` must be the row as it is in the table. Returns the
  // number of items that the account has afterwards.
  std::size_t replace(const std::optional<ActivityRow>& stored, const std::optional<ActivityRow>& wanted);

  // Both counts leave out obsolete items.
  [[nodiscard]] std::uint32_t count_unread(AccountId account);
  [[nodiscard]] std::uint32_t count_unread(const MembershipKey& member);

  [[nodiscard]] std::vector<ActivityRow> obsolete_after(const Departure& departure, std::size_t limit);
  void put_departure(const Departure& departure);
  void erase_departure(const Departure& departure);
  [[nodiscard]] std::optional<Departure> first_departure();

 private:
  struct Counts {
    std::uint32_t total = 0;
    std::uint32_t unread = 0;
  };
  [[nodiscard]] Counts counts(AccountId account);

  Statements sql_;
};

}  // namespace parley::chat
