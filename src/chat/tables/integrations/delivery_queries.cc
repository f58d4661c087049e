#include "chat/tables/integrations/delivery_queries.h"

#include <limits>

namespace parley::chat {

std::vector<DeliveryQueries::Subscriber> DeliveryQueries::subscribers(std::size_t limit) {
  return sql_.all<Subscriber>(
      "SELECT id, version, account, endpoint FROM subscription WHERE id > 0 ORDER BY id LIMIT ?", limit);
}

bool DeliveryQueries::has_subscription(AccountId account) {
  return sql_.first<int>("SELECT 1 FROM subscription WHERE account = ?", account).has_value();
}

std::vector<Hook> DeliveryQueries::calling_hooks(std::size_t limit) {
  return sql_.all<Hook>("SELECT * FROM hook WHERE id > 0 AND kind != ? ORDER BY id LIMIT ?",
                        HookKind::incoming, limit);
}

std::vector<DeliveryQueries::Send> DeliveryQueries::sends(Position after, Position until, std::size_t limit) {
  return sql_.all<Send>(
      "SELECT id, conversation, lane, sender, sent_at_unix_ms, request_id = zeroblob(16) FROM message "
      "WHERE id > ? AND id <= ? ORDER BY id LIMIT ?",
      after, until, limit);
}

// The edits are found in the edit history (the table `earlier_text`), in which each edit adds a row under its
// own position.
std::vector<DeliveryQueries::Edit> DeliveryQueries::edits(Position after, Position until, std::size_t limit) {
  return sql_.all<Edit>(
      "SELECT position, message FROM earlier_text WHERE position > ? AND position <= ? ORDER BY position "
      "LIMIT ?",
      after, until, limit);
}

std::vector<DeliveryQueries::ThreadReply> DeliveryQueries::thread_replies(Position after, Position until) {
  return sql_.all<ThreadReply>(
      "SELECT message, thread FROM thread_reply WHERE message > ? AND message <= ? ORDER BY message", after,
      until);
}

std::vector<MessageId> DeliveryQueries::messages_beginning_with_slash(Position after, Position until) {
  return sql_.all<MessageId>(
      "SELECT id FROM message WHERE id > ? AND id <= ? AND substr(body, 1, 1) = '/' ORDER BY id", after,
      until);
}

std::vector<DeliveryQueries::Member> DeliveryQueries::subscribed_members(RoomId room) {
  return sql_.all<Member>(
      "SELECT seat.*, coalesce((SELECT level FROM preference WHERE account = seat.account AND conversation = "
      "seat.room), 0) FROM seat WHERE room = ? AND EXISTS (SELECT 1 FROM subscription WHERE account = "
      "seat.account) ORDER BY account",
      room);
}

std::vector<DeliveryQueries::Member> DeliveryQueries::subscribed_members_with_level_all(RoomId room) {
  // The query contains `level = 1` instead of a bound parameter, because SQLite uses a partial index only if
  // it can tell from the SQL text that the index's condition holds.
  static_assert(static_cast<int>(NotificationLevel::all) == 1);
  return sql_.all<Member>(
      "SELECT seat.*, level FROM preference INDEXED BY preference_for_all CROSS JOIN seat ON seat.room = "
      "conversation AND seat.account = preference.account WHERE conversation = ? AND level = 1 AND EXISTS "
      "(SELECT 1 FROM subscription WHERE account = preference.account) ORDER BY preference.account",
      room);
}

std::vector<AccountId> DeliveryQueries::subscribed_followers(MessageId thread) {
  // The "+" keeps SQLite from choosing the index follower_by_unread, whose rows it would have to sort.
  return sql_.all<AccountId>(
      "SELECT account FROM follower WHERE thread = ? AND +following = 1 AND EXISTS (SELECT 1 FROM "
      "subscription WHERE account = follower.account) ORDER BY account",
      thread);
}

std::vector<DeferredChange> DeliveryQueries::deferred_changes_of(MessageId message) {
  return sql_.all<DeferredChange>("SELECT * FROM deferred_change WHERE message = ?", message);
}

std::size_t DeliveryQueries::count_unread_direct_messages(AccountId account, std::size_t limit) {
  // The lanes of received messages depend on whether the other account has the lower or the higher id
  // (chat/model/lanes.h), so the two groups of conversations are counted separately.
  const auto count_between = [&](AccountId above, AccountId below, Lane from, std::size_t at_most) {
    return sql_
        .all<int>(
            "SELECT 1 FROM member CROSS JOIN message USING (conversation) WHERE account = ? AND peer > ? AND "
            "peer < ? AND NOT EXISTS (SELECT 1 FROM preference WHERE account = member.account AND "
            "conversation = member.conversation AND level = ?) AND lane IN (?, ?, ?, ?) LIMIT ?",
            account, above, below, NotificationLevel::nothing, from, from | kLaneHiddenFromSender,
            from | kLaneThreadOnly, from | kLaneHiddenFromSender | kLaneThreadOnly, at_most)
        .size();
  };
  const AccountId highest_id(std::numeric_limits<std::int64_t>::max());
  const std::size_t from_lower = count_between(AccountId(), account, 0, limit);
  return from_lower + count_between(account, highest_id, kLaneFromHigh, limit - from_lower);
}

}  // namespace parley::chat
