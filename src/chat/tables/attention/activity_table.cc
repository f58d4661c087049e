#include "chat/tables/attention/activity_table.h"

namespace parley::chat {

std::optional<ActivityRow> ActivityTable::find(AccountId account, MessageId message, bool is_thread) {
  return sql_.first<ActivityRow>(
      "SELECT * FROM activity INDEXED BY activity_by_message WHERE message = ? AND is_thread = ? AND account "
      "= ?",
      message, is_thread, account);
}

std::vector<ActivityRow> ActivityTable::before(AccountId account, Position order, bool is_thread,
                                               bool unread_only, std::size_t limit) {
  if (unread_only) {
    return sql_.all<ActivityRow>(
        "SELECT * FROM activity INDEXED BY activity_by_unread WHERE account = ? AND unread = 1 AND "
        "(position, "
        "is_thread) < (?, ?) ORDER BY position DESC, is_thread DESC LIMIT ?",
        account, order, is_thread, limit);
  }
  return sql_.all<ActivityRow>(
      "SELECT * FROM activity WHERE account = ? AND (position, is_thread) < (?, ?) ORDER BY position DESC, "
      "is_thread DESC LIMIT ?",
      account, order, is_thread, limit);
}

std::optional<ActivityRow> ActivityTable::oldest_read(AccountId account) {
  return sql_.first<ActivityRow>(
      "SELECT * FROM activity INDEXED BY activity_by_unread WHERE account = ? AND unread = 0 ORDER BY "
      "position, is_thread",
      account);
}

std::optional<ActivityRow> ActivityTable::oldest_unread_beyond(const MembershipKey& member,
                                                               std::size_t kept) {
  const auto after_skipping = [&](std::size_t skipped) {
    return sql_.first<ActivityRow>(
        "SELECT * FROM activity INDEXED BY activity_by_room WHERE account = ? AND room = ? AND joined_at = ? "
        "AND unread = 1 ORDER BY position, is_thread LIMIT 1 OFFSET ?",
        member.account, member.room, member.joined_at, skipped);
  };
  return after_skipping(kept) ? after_skipping(0) : std::nullopt;
}

std::vector<ActivityRow> ActivityTable::oldest_unread(AccountId account, Position up_to, std::size_t limit) {
  return sql_.all<ActivityRow>(
      "SELECT * FROM activity INDEXED BY activity_by_unread WHERE account = ? AND unread = 1 AND position <= "
      "? ORDER BY position, is_thread LIMIT ?",
      account, up_to, limit);
}

std::size_t ActivityTable::replace(const std::optional<ActivityRow>& stored,
                                   const std::optional<ActivityRow>& wanted) {
  const AccountId account = stored ? stored->account : wanted->account;
  Counts updated = counts(account);
  if (stored) {
    sql_.execute("DELETE FROM activity WHERE account = ? AND position = ? AND is_thread = ?", account,
                 stored->order, stored->is_thread);
    --updated.total;
    updated.unread -= stored->is_unread ? 1U : 0U;
  }
  if (wanted) {
    sql_.execute("INSERT INTO activity VALUES (?, ?, ?, ?, ?, ?, ?, ?)", account, wanted->order,
                 wanted->is_thread, wanted->message, wanted->kind, wanted->room, wanted->joined_at,
                 wanted->is_unread);
    ++updated.total;
    updated.unread += wanted->is_unread ? 1U : 0U;
  }
  if (updated.total == 0) {
    sql_.execute("DELETE FROM activity_count WHERE account = ?", account);
  } else {
    sql_.execute("INSERT OR REPLACE INTO activity_count VALUES (?, ?, ?)", account, updated.total,
                 updated.unread);
  }
  return updated.total;
}

ActivityTable::Counts ActivityTable::counts(AccountId account) {
  return sql_.first<Counts>("SELECT total, unread FROM activity_count WHERE account = ?", account)
      .value_or(Counts{});
}

// The stored counter still includes the items from rooms that the account has left, until a task deletes
// those items. Subtract the unread ones among them.
std::uint32_t ActivityTable::count_unread(AccountId account) {
  std::uint32_t unread = counts(account).unread;
  for (const Departure& departure :
       sql_.all<Departure>("SELECT * FROM departure WHERE account = ?", account)) {
    unread -= sql_.first<std::uint32_t>(
                      "SELECT count(*) FROM activity INDEXED BY activity_by_room WHERE account = ? AND room "
                      "= ? AND joined_at < ? AND unread = 1",
                      account, departure.room, departure.position)
                  .value_or(0);
  }
  return unread;
}

std::uint32_t ActivityTable::count_unread(const MembershipKey& member) {
  return sql_
      .first<std::uint32_t>(
          "SELECT count(*) FROM activity INDEXED BY activity_by_room WHERE account = ? AND room = ? AND "
          "joined_at = ? AND unread = 1",
          member.account, member.room, member.joined_at)
      .value_or(0);
}

std::vector<ActivityRow> ActivityTable::obsolete_after(const Departure& departure, std::size_t limit) {
  return sql_.all<ActivityRow>(
      "SELECT * FROM activity INDEXED BY activity_by_room WHERE account = ? AND room = ? AND joined_at < ? "
      "ORDER BY joined_at, unread, position, is_thread LIMIT ?",
      departure.account, departure.room, departure.position, limit);
}

void ActivityTable::put_departure(const Departure& departure) {
  sql_.execute("INSERT OR REPLACE INTO departure VALUES (?, ?, ?)", departure.account, departure.room,
               departure.position);
}

void ActivityTable::erase_departure(const Departure& departure) {
  sql_.execute("DELETE FROM departure WHERE account = ? AND room = ?", departure.account, departure.room);
}

std::optional<Departure> ActivityTable::first_departure() {
  return sql_.first<Departure>("SELECT * FROM departure ORDER BY account, room");
}

std::vector<ActivityRow> ActivityTable::of_message(MessageId message, bool is_thread, std::size_t limit) {
  return sql_.all<ActivityRow>(
      "SELECT * FROM activity INDEXED BY activity_by_message WHERE message = ? AND is_thread = ? ORDER BY "
      "account LIMIT ?",
      message, is_thread, limit);
}

AccountId ActivityTable::quoted_by(MessageId message) {
  return sql_
      .first<AccountId>(
          "SELECT account FROM activity INDEXED BY activity_by_message WHERE message = ? AND is_thread = 0 "
          "AND kind = ? ORDER BY account",
          message, ActivityKind::reply)
      .value_or(AccountId());
}

}  // namespace parley::chat
