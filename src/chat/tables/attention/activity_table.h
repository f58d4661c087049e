// ActivityTable holds each account's activity items, their counters, and the departures from rooms that have
// made items obsolete (chat/tables/attention/membership_key.h). The tables exist from state format 5 on.
// Private to chat, and used only on the thread that owns the Store.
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
  Position order;
  // Whether the item is for a followed thread. Such an item can share its `order` with the item for a reply,
  // and its `message` with the item for the first message. Lookups by either field therefore include this
  // flag.
  bool is_thread = false;
  MessageId message;
  ActivityKind kind{};
  RoomId room;
  Position joined_at;  // Identifies the membership that the item belongs to.
  bool is_unread = false;
};

// Queries also return obsolete items, unless their comments say otherwise.
class ActivityTable {
 public:
  ActivityTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::fifth) {}

  [[nodiscard]] std::optional<ActivityRow> find(AccountId account, MessageId message, bool is_thread);
  // Returns the items that sort before (`order`, `is_thread`), newest first.
  [[nodiscard]] std::vector<ActivityRow> before(AccountId account, Position order, bool is_thread,
                                                bool unread_only, std::size_t limit);
  [[nodiscard]] std::optional<ActivityRow> oldest_read(AccountId account);
  // Returns the member's oldest unread item in its room, if the member has more than `kept` of them there.
  [[nodiscard]] std::optional<ActivityRow> oldest_unread_beyond(const MembershipKey& member,
                                                                std::size_t kept);
  [[nodiscard]] std::vector<ActivityRow> oldest_unread(AccountId account, Position up_to, std::size_t limit);

  // Inserts, changes or erases one item, and updates the account's counters. `stored` must be the row as it
  // is in the table. Returns the number of items that the account has afterwards.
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
