#include "chat/tables/room_tables.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/limits.h"
#include "chat/model/access_types.h"

namespace parley::chat {

void RoomTable::clear_cache() {
  rooms_.clear();
  member_lists_.clear();
}

std::shared_ptr<const Room> RoomTable::find(RoomId id) {
  if (const auto* const cached = rooms_.find(id)) {
    return *cached;
  }
  auto room = sql_.first<Room>("SELECT * FROM room WHERE id = ?", id);
  return room ? rooms_.put(id, std::make_shared<const Room>(*std::move(room))) : nullptr;
}

RoomMemberList RoomTable::member_list(RoomId id) {
  if (const RoomMemberList* const cached = member_lists_.find(id)) {
    return *cached;
  }
  return member_lists_.put(
      id, RoomMemberList(sql_.all<RoomMember>(
              "SELECT account, since, reads_after FROM seat WHERE room = ? ORDER BY account", id)));
}

RoomId RoomTable::find_by_key(const std::string& key) {
  return sql_.first<RoomId>("SELECT id FROM room WHERE key = ?", key).value_or(RoomId());
}

std::vector<RoomId> RoomTable::visible_to(AccountId account, RoomId after, std::size_t limit) {
  return sql_.all<RoomId>(
      "SELECT id FROM room WHERE id > ? AND (NOT by_invitation OR EXISTS (SELECT 1 FROM seat WHERE room = id "
      "AND account = ?)) ORDER BY id LIMIT ?",
      after, account, limit);
}

void RoomTable::insert(const Room& room, const std::string& key) {
  sql_.execute("INSERT INTO room VALUES (?, ?, ?, ?, ?, 0, 0, ?)", room.id, room.name, room.topic,
               room.by_invitation, room.hides_past, key);
}

void RoomTable::update(const Room& room, const std::optional<std::string>& key) {
  sql_.execute("UPDATE room SET name = ?, topic = ?, by_invitation = ?, archived = ? WHERE id = ?", room.name,
               room.topic, room.by_invitation, room.is_archived, room.id);
  if (key) {
    sql_.execute("UPDATE room SET key = ? WHERE id = ?", *key, room.id);
  }
  rooms_.erase(room.id);
}

std::optional<RoomMembership> RoomTable::find_membership(RoomId room, AccountId account) {
  return sql_.first<RoomMembership>("SELECT * FROM seat WHERE room = ? AND account = ?", room, account);
}

std::vector<RoomMembership> RoomTable::memberships_in(RoomId room, AccountId after, std::size_t limit) {
  return sql_.all<RoomMembership>(
      "SELECT * FROM seat WHERE room = ? AND account > ? ORDER BY account LIMIT ?", room, after, limit);
}

std::vector<RoomMembership> RoomTable::memberships_of(AccountId account, RoomId after, std::size_t limit) {
  return sql_.all<RoomMembership>(
      "SELECT * FROM seat INDEXED BY seat_by_account WHERE account = ? AND room > ? ORDER BY room LIMIT ?",
      account, after, limit);
}

std::size_t RoomTable::count_memberships_of(AccountId account) {
  return sql_.first<std::size_t>("SELECT count(*) FROM seat WHERE account = ?", account).value_or(0);
}

std::vector<RoomMembership> RoomTable::first_by_rank(RoomId room, std::size_t limit) {
  return sql_.all<RoomMembership>(
      "SELECT * FROM seat INDEXED BY seat_by_rank WHERE room = ? ORDER BY owner DESC, since, account LIMIT ?",
      room, limit);
}

std::vector<RoomMembership> RoomTable::first_active_by_rank(RoomId room, std::size_t limit) {
  return sql_.all<RoomMembership>(
      "SELECT * FROM seat INDEXED BY seat_by_rank WHERE room = ? AND (SELECT alive FROM account WHERE id = "
      "seat.account) AND (SELECT standing FROM standing WHERE account = seat.account) IS NOT ? ORDER BY "
      "owner "
      "DESC, since, account LIMIT ?",
      room, Standing::disabled, limit);
}

void RoomTable::insert_memberships(RoomId room, const std::vector<RoomMembership>& memberships) {
  if (memberships.empty()) {
    return;
  }
  std::vector<RoomMember> added;
  for (const RoomMembership& membership : memberships) {
    sql_.execute("INSERT INTO seat VALUES (?, ?, ?, ?, ?, ?, 0)", room, membership.account,
                 membership.joined_at, membership.visible_after, membership.read_up_to, membership.is_owner);
    added.push_back({membership.account, membership.joined_at, membership.visible_after});
  }
  add_to_member_count(room, std::ssize(memberships));
  // Earlier events share the cached list, so the list is replaced and never modified.
  if (const RoomMemberList* const cached = member_lists_.find(room)) {
    std::ranges::sort(added, {}, &RoomMember::account);
    std::vector<RoomMember> members;
    members.reserve((*cached)->size() + added.size());
    std::ranges::merge(**cached, added, std::back_inserter(members), {}, &RoomMember::account,
                       &RoomMember::account);
    member_lists_.put(room, RoomMemberList(std::move(members)));
  }
}

void RoomTable::erase_memberships(RoomId room, std::vector<AccountId> accounts) {
  for (const AccountId account : accounts) {
    sql_.execute("DELETE FROM seat WHERE room = ? AND account = ?", room, account);
    erase_addition(account, room);
  }
  add_to_member_count(room, -std::ssize(accounts));
  if (const RoomMemberList* const cached = member_lists_.find(room)) {
    std::ranges::sort(accounts);
    std::vector<RoomMember> members = **cached;
    std::erase_if(members, [&](const RoomMember& member) {
      return std::ranges::binary_search(accounts, member.account);
    });
    member_lists_.put(room, RoomMemberList(std::move(members)));
  }
}

void RoomTable::update_membership(const RoomMembership& membership) {
  sql_.execute("UPDATE seat SET read_up_to = ?, owner = ?, muted = ? WHERE room = ? AND account = ?",
               membership.read_up_to, membership.is_owner, membership.is_muted, membership.room,
               membership.account);
}

void RoomTable::insert_addition(AccountId account, RoomId room, AccountId added_by) {
  additions_.execute("INSERT INTO addition VALUES (?, ?, ?)", account, room, added_by);
}

void RoomTable::erase_addition(AccountId account, RoomId room) {
  additions_.execute("DELETE FROM addition WHERE account = ? AND room = ?", account, room);
}

std::size_t RoomTable::count_additions(AccountId account, AccountId added_by) {
  return additions_
      .first<std::size_t>("SELECT count(*) FROM addition WHERE account = ? AND added_by = ?", account,
                          added_by)
      .value_or(0);
}

void RoomTable::add_to_member_count(RoomId room, std::int64_t delta) {
  rooms_.erase(room);
  sql_.execute("UPDATE room SET members = members + ? WHERE id = ?", delta, room);
}

void RoomTable::insert_mention(RoomId room, AccountId account, MessageId message, AccountId sender) {
  sql_.execute("INSERT INTO mention VALUES (?, ?, ?, ?)", room, account, message, sender);
}

std::uint32_t RoomTable::count_mentions(const RoomMembership& membership) {
  return sql_
      .first<std::uint32_t>(
          "SELECT sum(sender != ?1) FROM (SELECT sender FROM mention WHERE room = ?2 AND account IN (0, ?1) "
          "AND message > ?3 LIMIT ?4)",
          membership.account, membership.room, membership.read_up_to, base::kMaxUnreadCounted)
      .value_or(0);
}

std::optional<MessageDetailRow> MessageDetailTable::find(MessageId message) {
  return sql_.first<MessageDetailRow>("SELECT * FROM detail WHERE message = ?", message);
}

void MessageDetailTable::put(const MessageDetailRow& row) {
  sql_.execute("INSERT OR REPLACE INTO detail VALUES (?, ?, ?, ?, ?, ?, ?)", row.message, row.version,
               row.reply_to, row.edited_at_unix_ms, row.is_retracted, row.pinned_in, SqlBlob{row.mentioned});
}

std::size_t MessageDetailTable::mark_orphaned(MessageId message) {
  clear_cache();
  return sql_.execute("UPDATE detail SET pinned_in = -1 WHERE message = ?", message);
}

MessageId MessageDetailTable::first_orphaned() {
  if (!first_orphaned_) {
    first_orphaned_ =
        sql_.first<MessageId>(
                "SELECT message FROM detail WHERE pinned_in = ? AND pinned_in != 0 ORDER BY message", -1)
            .value_or(MessageId());
  }
  return *first_orphaned_;
}

std::size_t MessageDetailTable::erase(MessageId message) {
  clear_cache();
  if (sql_.execute("DELETE FROM detail WHERE message = ?", message) == 0) {
    return 0;
  }
  const std::size_t texts = sql_.execute("DELETE FROM earlier_text WHERE message = ?", message);
  return 1 + texts + sql_.execute("DELETE FROM reaction WHERE message = ?", message);
}

std::vector<MessageId> MessageDetailTable::pinned_in(ConversationId conversation) {
  return sql_.all<MessageId>(
      "SELECT message FROM detail WHERE pinned_in = ? AND pinned_in != 0 ORDER BY message", conversation);
}

std::vector<EarlierText> MessageDetailTable::earlier_texts(MessageId message) {
  return sql_.all<EarlierText>(
      "SELECT body, written_at_unix_ms FROM earlier_text WHERE message = ? ORDER BY position", message);
}

std::vector<ReactionRow> MessageDetailTable::reactions(MessageId message) {
  return sql_.all<ReactionRow>(
      "SELECT position, account, emoji FROM reaction WHERE message = ? ORDER BY position", message);
}

void MessageDetailTable::insert_earlier_text(MessageId message, Position replaced_at,
                                             const EarlierText& text) {
  sql_.execute("INSERT INTO earlier_text VALUES (?, ?, ?, ?)", replaced_at, message, text.written_at_unix_ms,
               text.body);
}

std::optional<OriginalText> MessageDetailTable::original_text(MessageId message) {
  return sql_.first<OriginalText>(
      "SELECT position, body FROM earlier_text WHERE message = ? ORDER BY position", message);
}

void MessageDetailTable::set_original_text(const OriginalText& text) {
  sql_.execute("UPDATE earlier_text SET body = ? WHERE position = ?", text.body, text.replaced_at);
}

void MessageDetailTable::insert_reaction(MessageId message, const ReactionRow& reaction) {
  sql_.execute("INSERT INTO reaction VALUES (?, ?, ?, ?)", message, reaction.position, reaction.account,
               reaction.emoji);
}

void MessageDetailTable::erase_reaction(MessageId message, Position position) {
  sql_.execute("DELETE FROM reaction WHERE message = ? AND position = ?", message, position);
}

ProfileRow ProfileTable::find(AccountId account) {
  return sql_.first<ProfileRow>("SELECT display_name, key, about FROM profile WHERE account = ?", account)
      .value_or(ProfileRow{});
}

void ProfileTable::put(AccountId account, const ProfileRow& row) {
  sql_.execute("INSERT OR REPLACE INTO profile VALUES (?, ?, ?, ?)", account, row.display_name, row.key,
               row.about);
}

void ProfileTable::erase(AccountId account) {
  sql_.execute("DELETE FROM profile WHERE account = ?", account);
}

std::vector<AccountId> ProfileTable::matching(const std::string& key, AccountId after, std::size_t limit) {
  const auto by_name = accounts_.all<AccountId>(
      "SELECT id FROM account WHERE id > ? AND alive AND instr(replace(replace(replace(name, '.', ''), '_', "
      "''), '-', ''), ?) ORDER BY id LIMIT ?",
      after, key, limit);
  const auto by_display_name = sql_.all<AccountId>(
      "SELECT account FROM profile WHERE account > ? AND instr(key, ?) ORDER BY account LIMIT ?", after, key,
      limit);
  std::vector<AccountId> found;
  std::ranges::set_union(by_name, by_display_name, std::back_inserter(found));
  found.resize(std::min(found.size(), limit));
  return found;
}

}  // namespace parley::chat
