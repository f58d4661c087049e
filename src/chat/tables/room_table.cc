#include "chat/tables/room_table.h"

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
      "seat.account) AND (SELECT standing FROM standing WHERE account = seat.account) IS NOT ? "
      "ORDER BY owner DESC, since, account LIMIT ?",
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

}  // namespace parley::chat
