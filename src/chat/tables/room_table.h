// RoomTable holds the rooms and their memberships.
//
// The main tables exist from state format 2 on. Format 4 adds the table that records who added an account to
// a room. Format 5 adds the tables for default rooms, groups and former names. Private to chat, and used only
// on the thread that owns the Store.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/model/event.h"
#include "chat/model/room_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

class RoomTable {
 public:
  RoomTable(SQLite::Database& db, const StateFormat& format, std::size_t cache_limit)
      : sql_(db, format, StateFormat::v2_rooms),
        additions_(db, format, StateFormat::v4_rule_changes),
        extras_(db, format, StateFormat::v5_activity),
        rooms_(cache_limit),
        member_lists_(cache_limit) {}
  void clear_cache();

  // The results of both functions are cached, so that sending to a room normally needs no query. find()
  // returns nullptr if the room does not exist.
  [[nodiscard]] std::shared_ptr<const Room> find(RoomId id);
  [[nodiscard]] RoomMemberList member_list(RoomId id);
  // Returns the room whose normalized name is `key`, or none if there is no such room.
  [[nodiscard]] RoomId find_by_key(const std::string& key);
  // Whether the room's key (its normalized name) is cleared, so that no lookup by name finds the room. That
  // happens when a room is deleted, and when the last member leaves a private room or a group.
  [[nodiscard]] bool is_abandoned(RoomId room);
  // Returns the key under which a group is stored. The key starts with a tab, which no room name can contain.
  // A room's name therefore never conflicts with a group's key. Such a conflict would reveal to the room's
  // creator that the group exists. Several groups may have the same key.
  [[nodiscard]] static std::string group_key(const std::string& name_key) { return "\t" + name_key; }
  // Returns the newest of the member's groups whose normalized name is `key`, or none.
  [[nodiscard]] RoomId find_group_by_key(const std::string& key, AccountId member);
  // Looks up the normalized name `key`, first among the groups of which `account` is a member, and then among
  // the rooms that are not groups. Groups take precedence, so that nobody can divert a group's messages by
  // creating a room with the same name.
  [[nodiscard]] RoomId find_by_key_for(const std::string& key, AccountId account);
  // Returns, in id order, the rooms that `account` can see: every public room, and each private room of which
  // the account is a member.
  [[nodiscard]] std::vector<RoomId> visible_to(AccountId account, RoomId after, std::size_t limit);
  // Inserts the room and, for a group, its list of accounts.
  void insert(const Room& room, const std::string& key);
  // Writes the name, the topic, `by_invitation` and `is_archived`. If `key` is given, it replaces the
  // normalized name by which the room is looked up.
  void update(const Room& room, const std::optional<std::string>& key);

  // Turns the room into a private, archived room that nobody can look up, and erases its names and its topic.
  // It stops being a default room or a group.
  void clear_for_deletion(RoomId room);

  [[nodiscard]] std::optional<RoomMembership> find_membership(RoomId room, AccountId account);
  [[nodiscard]] std::vector<RoomMembership> memberships_in(RoomId room, AccountId after, std::size_t limit);
  [[nodiscard]] std::vector<RoomMembership> memberships_of(AccountId account, RoomId after,
                                                           std::size_t limit);
  [[nodiscard]] std::size_t count_memberships_of(AccountId account);
  // Returns the room's owners first and then its other members, each in the order in which they joined.
  [[nodiscard]] std::vector<RoomMembership> first_by_rank(RoomId room, std::size_t limit);
  // Like first_by_rank(), but skips the members whose accounts are disabled or deleted.
  [[nodiscard]] std::vector<RoomMembership> first_active_by_rank(RoomId room, std::size_t limit);
  // Like first_active_by_rank(), but also skips bots. Requires state format 7, which added the table `bot`.
  [[nodiscard]] std::vector<RoomMembership> first_active_people_by_rank(RoomId room, std::size_t limit);
  // The next two methods also update the in-memory cache of the room's members. Discarding the cached list
  // instead would make a later command read all members of a large room again (rule 9).
  void insert_memberships(RoomId room, const std::vector<RoomMembership>& memberships);
  void erase_memberships(RoomId room, std::vector<AccountId> accounts);
  void update_membership(const RoomMembership& membership);
  // Returns up to `limit` memberships whose read position is below `message`, in order of account id.
  [[nodiscard]] std::vector<RoomMembership> memberships_behind(RoomId room, MessageId message,
                                                               std::size_t limit);

  // An addition records that another member put `account` into a room. Additions are counted to enforce
  // kMaxPendingAdditions. The record is kept until the account reads, mutes or leaves that room.
  void insert_addition(AccountId account, RoomId room, AccountId added_by);
  void erase_addition(AccountId account, RoomId room);
  [[nodiscard]] std::size_t count_additions(AccountId account, AccountId added_by);

  [[nodiscard]] std::vector<RoomId> default_rooms();
  void set_default(RoomId room, bool is_default);
  // Returns the group of exactly these accounts, or none if there is no such group. `accounts` must be in id
  // order.
  [[nodiscard]] RoomId find_group(const std::vector<AccountId>& accounts);
  // Keeps the room's current key (its normalized name) as a former name, unless it equals `new_key`. A room
  // keeps only its newest kMaxFormerNames former names. Call this before update().
  void keep_former_name(RoomId room, const std::string& new_key, Position position);
  // Returns the rooms that formerly had the normalized name `key`, starting with the room that was renamed
  // last.
  [[nodiscard]] std::vector<RoomId> find_by_former_key(const std::string& key);

 private:
  void add_to_member_count(RoomId room, std::int64_t delta);

  Statements sql_;
  Statements additions_;
  // The statements for the tables that format 5 added: default rooms, groups and former names.
  Statements extras_;
  BoundedCache<RoomId, std::shared_ptr<const Room>> rooms_;
  BoundedCache<RoomId, RoomMemberList> member_lists_;
};

}  // namespace parley::chat
