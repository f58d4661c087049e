#include "chat/tables/attention/mention_table.h"

#include <algorithm>

#include "base/limits.h"
#include "base/little_endian.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {

std::vector<AccountId> StoredMentions::accounts() const {
  std::vector<AccountId> both = named;
  for (const AccountId account : here.value_or(std::vector<AccountId>())) {
    if (std::ranges::find(named, account) == named.end()) {
      both.push_back(account);
    }
  }
  return both;
}

// The encoding starts with the list of mentioned account ids, in which the id zero stands for @all. State
// format 5 added two trailing fields, `all_added_at` and `here`. If `here` is set, both are written.
// Otherwise `all_added_at` is written only if it is set. Commands of older formats set neither field, so they
// store the same bytes as in older releases.
std::string StoredMentions::encode() const {
  std::vector<AccountId> ids = named;
  if (all) {
    ids.emplace_back();
  }
  std::string bytes = encode_ids(ids);
  if (here || !all_added_at.is_none()) {
    base::append_le(bytes, all_added_at.value());
  }
  if (here) {
    append_ids(bytes, *here);
  }
  return bytes;
}

StoredMentions StoredMentions::decode(std::string_view bytes) {
  ByteReader in(bytes);
  StoredMentions mentions{.named = in.take_ids<AccountId>()};
  mentions.all = std::erase(mentions.named, AccountId()) > 0;
  mentions.all_added_at = Position(in.take<std::uint64_t>());
  if (!in.rest().empty()) {
    mentions.here = in.take_ids<AccountId>();
  }
  return mentions;
}

void MentionTable::insert(const MessageLocation& message, AccountId account, AccountId sender) {
  if (message.lane == kThreadLane) {
    in_thread_.execute("INSERT OR IGNORE INTO thread_mention VALUES (?, ?, ?, ?)", message.conversation,
                       account, message.id, sender);
  } else {
    in_room_.execute("INSERT OR IGNORE INTO mention VALUES (?, ?, ?, ?)", message.conversation, account,
                     message.id, sender);
  }
}

std::size_t MentionTable::erase(const MessageLocation& message, AccountId account) {
  if (message.lane == kThreadLane) {
    return in_thread_.execute("DELETE FROM thread_mention WHERE room = ? AND account = ? AND message = ?",
                              message.conversation, account, message.id);
  }
  return in_room_.execute("DELETE FROM mention WHERE room = ? AND account = ? AND message = ?",
                          message.conversation, account, message.id);
}

std::uint32_t MentionTable::count_unread(const RoomMembership& membership, Lane lane) {
  const auto count = [&membership](Statements& table, Sql sql) {
    return table
        .first<std::uint32_t>(sql, membership.account, membership.room, membership.read_up_to,
                              base::kMaxUnreadCounted)
        .value_or(0);
  };
  if (lane == kThreadLane) {
    return count(in_thread_,
                 "SELECT sum(sender != ?1) FROM (SELECT sender FROM thread_mention WHERE room = ?2 AND "
                 "account IN (0, ?1) AND message > ?3 LIMIT ?4)");
  }
  return count(in_room_,
               "SELECT sum(sender != ?1) FROM (SELECT sender FROM mention WHERE room = ?2 AND account IN (0, "
               "?1) AND message > ?3 LIMIT ?4)");
}

AccountId MentionTable::find_other(const MessageLocation& message, const std::vector<AccountId>& known) {
  struct Key {
    AccountId account;
    MessageId message;
  };
  const auto seek = [&](AccountId from) {
    if (message.lane == kThreadLane) {
      return in_thread_.first<Key>(
          "SELECT account, message FROM thread_mention WHERE room = ? AND (account, message) >= (?, ?) ORDER "
          "BY account, message",
          message.conversation, from, message.id);
    }
    return in_room_.first<Key>(
        "SELECT account, message FROM mention WHERE room = ? AND (account, message) >= (?, ?) ORDER BY "
        "account, message",
        message.conversation, from, message.id);
  };
  for (auto key = seek(AccountId(1)); key;
       key = seek(key->message < message.id ? key->account : key->account.next())) {
    if (key->message == message.id && std::ranges::count(known, key->account) == 0) {
      return key->account;
    }
  }
  return {};
}

}  // namespace parley::chat
