#include "chat/tables/room_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "chat/model/access_types.h"
#include "chat/model/byte_encoding.h"
#include "chat/model/format_limits.h"

namespace parley::chat {
namespace {

// The columns of the table `room`, except for the last one, `key`, which holds the normalized name.
struct RoomRow {
  RoomId id;
  std::string name;
  std::string topic;
  bool by_invitation = false;
  bool hides_past = false;
  bool is_archived = false;
  std::uint32_t member_count = 0;
};

}  // namespace

void RoomTable::clear_cache() {
  rooms_.clear();
  member_lists_.clear();
}

std::shared_ptr<const Room> RoomTable::find(RoomId id) {
  if (const auto* const cached = rooms_.find(id)) {
    return *cached;
  }
  auto row = sql_.first<RoomRow>("SELECT * FROM room WHERE id = ?", id);
  if (!row) {
    return nullptr;
  }
  Room room{id,
            std::move(row->name),
            std::move(row->topic),
            row->by_invitation,
            row->hides_past,
            row->is_archived,
            row->member_count};
  // Only a private room can be a group, and only a public room can be a default room.
  if (room.by_invitation) {
    room.group_accounts = decode_ids<AccountId>(
        extras_.first<std::string>("SELECT accounts FROM room_group WHERE room = ?", id).value_or(""));
  } else {
    room.is_default = extras_.first<int>("SELECT 1 FROM default_room WHERE room = ?", id).has_value();
  }
  return rooms_.put(id, std::make_shared<const Room>(std::move(room)));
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

bool RoomTable::is_abandoned(RoomId room) {
  return sql_.first<std::string>("SELECT key FROM room WHERE id = ?", room) == "";
}

RoomId RoomTable::find_group_by_key(const std::string& key, AccountId member) {
  return sql_
      .first<RoomId>(
          "SELECT id FROM room WHERE key = ? AND EXISTS (SELECT 1 FROM seat WHERE room = id AND account = ?) "
          "ORDER BY id DESC",
          group_key(key), member)
      .value_or(RoomId());
}

RoomId RoomTable::find_by_key_for(const std::string& key, AccountId account) {
  const RoomId group = find_group_by_key(key, account);
  return group.is_none() ? find_by_key(key) : group;
}

std::vector<RoomId> RoomTable::visible_to(AccountId account, RoomId after, std::size_t limit) {
  return sql_.all<RoomId>(
      "SELECT id FROM room WHERE id > ? AND (NOT by_invitation OR EXISTS (SELECT 1 FROM seat WHERE room = id "
      "AND account = ?)) ORDER BY id LIMIT ?",
      after, account, limit);
}

void RoomTable::insert(const Room& room, const std::string& key) {
  sql_.execute("INSERT INTO room VALUES (?, ?, ?, ?, ?, ?, 0, ?)", room.id, room.name, room.topic,
               room.by_invitation, room.hides_past, room.is_archived, key);
  if (room.is_group()) {
    extras_.execute("INSERT INTO room_group VALUES (?, ?)", room.id,
                    SqlBlob{encode_ids(room.group_accounts)});
  }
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

std::vector<RoomMembership> RoomTable::first_active_people_by_rank(RoomId room, std::size_t limit) {
  return sql_.all<RoomMembership>(
      "SELECT * FROM seat INDEXED BY seat_by_rank WHERE room = ? AND (SELECT alive FROM account WHERE id = "
      "seat.account) AND (SELECT standing FROM standing WHERE account = seat.account) IS NOT ? "
      "AND NOT EXISTS (SELECT 1 FROM bot WHERE account = seat.account) "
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
  // Events that were created earlier still point to the cached member list, so build a new list instead of
  // modifying that one.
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

std::vector<RoomMembership> RoomTable::memberships_behind(RoomId room, MessageId message, std::size_t limit) {
  return sql_.all<RoomMembership>(
      "SELECT * FROM seat WHERE room = ? AND read_up_to < ? ORDER BY account LIMIT ?", room, message, limit);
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

std::vector<RoomId> RoomTable::default_rooms() {
  return extras_.all<RoomId>("SELECT room FROM default_room ORDER BY room");
}

void RoomTable::set_default(RoomId room, bool is_default) {
  rooms_.erase(room);
  if (is_default) {
    extras_.execute("INSERT INTO default_room VALUES (?)", room);
  } else {
    extras_.execute("DELETE FROM default_room WHERE room = ?", room);
  }
}

RoomId RoomTable::find_group(const std::vector<AccountId>& accounts) {
  return extras_
      .first<RoomId>("SELECT room FROM room_group WHERE accounts = ?", SqlBlob{encode_ids(accounts)})
      .value_or(RoomId());
}

void RoomTable::keep_former_name(RoomId room, const std::string& new_key, Position position) {
  extras_.execute("INSERT INTO former_name SELECT ?, id, key FROM room WHERE id = ? AND key != ?", position,
                  room, new_key);
  extras_.execute(
      "DELETE FROM former_name WHERE position = (SELECT position FROM former_name WHERE room = ? ORDER BY "
      "position DESC LIMIT 1 OFFSET ?)",
      room, kMaxFormerNames);
}

std::vector<RoomId> RoomTable::find_by_former_key(const std::string& key) {
  return extras_.all<RoomId>("SELECT room FROM former_name WHERE key = ? ORDER BY position DESC", key);
}

void RoomTable::clear_for_deletion(RoomId room) {
  extras_.execute("DELETE FROM former_name WHERE room = ?", room);
  extras_.execute("DELETE FROM room_group WHERE room = ?", room);
  set_default(room, false);
  update({.id = room, .name = "deleted room", .by_invitation = true, .is_archived = true}, "");
}

}  // namespace parley::chat
