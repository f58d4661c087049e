// The commands for rooms and their members. chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/format_limits.h"
#include "chat/model/room_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Creates a room with the principal as its owner.
struct CreateRoom {
  static constexpr std::uint32_t kNumber = 21;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  NormalizedName name;
  std::string topic;
  bool by_invitation = false;
  bool hides_past = false;

  using Fields = FieldList<Field<1, &CreateRoom::request>, Field<2, &CreateRoom::principal>,
                           Field<3, &CreateRoom::name>, Field<4, &CreateRoom::topic>,
                           Field<5, &CreateRoom::by_invitation>, Field<6, &CreateRoom::hides_past>>;
  bool operator==(const CreateRoom&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!name.key.empty(), "the room name is empty");
    validator.require_line(topic);
  }
};

// Changes a room's settings. An absent field stays unchanged.
struct UpdateRoom {
  static constexpr std::uint32_t kNumber = 22;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  RoomId room;
  std::optional<NormalizedName> name;
  std::optional<std::string> topic;
  std::optional<bool> by_invitation;
  std::optional<bool> archived;

  using Fields =
      FieldList<Field<1, &UpdateRoom::request>, Field<2, &UpdateRoom::principal>, Field<3, &UpdateRoom::room>,
                Field<4, &UpdateRoom::name>, Field<5, &UpdateRoom::topic>,
                Field<6, &UpdateRoom::by_invitation>, Field<7, &UpdateRoom::archived>>;
  bool operator==(const UpdateRoom&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!name || !name->key.empty(), "the room name is empty");
    validator.require_line(topic.value_or(""));
  }
};

// Adds the principal to a room, or removes the principal from it.
struct JoinOrLeave {
  static constexpr std::uint32_t kNumber = 23;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  RoomId room;
  bool joins = false;

  using Fields = FieldList<Field<1, &JoinOrLeave::request>, Field<2, &JoinOrLeave::principal>,
                           Field<3, &JoinOrLeave::room>, Field<4, &JoinOrLeave::joins>>;
  bool operator==(const JoinOrLeave&) const = default;
};

// Adds, removes, promotes or demotes members of a room.
struct ChangeMembers {
  static constexpr std::uint32_t kNumber = 24;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  RoomId room;
  MemberChange change{};
  std::vector<AccountId> accounts;

  using Fields = FieldList<Field<1, &ChangeMembers::request>, Field<2, &ChangeMembers::principal>,
                           Field<3, &ChangeMembers::room>, Field<4, &ChangeMembers::change>,
                           Field<5, &ChangeMembers::accounts>>;
  bool operator==(const ChangeMembers&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(change >= MemberChange::add && change <= MemberChange::make_member,
                      "the kind of member change is unknown");
    validator.require(!accounts.empty(), "the list of accounts is empty");
    validator.require(accounts.size() <= base::kMaxMembersPerChange, "too many members are changed at once");
  }
};

// Advances the caller's read position in a room, or mutes or unmutes the room for the caller. This is
// `set_seat` in command.proto.
struct SetMemberState {
  static constexpr std::uint32_t kNumber = 25;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  RoomId room;
  std::optional<MessageId> read_up_to;  // If present but zero, marks all messages as read.
  std::optional<bool> muted;

  using Fields = FieldList<Field<1, &SetMemberState::request>, Field<2, &SetMemberState::principal>,
                           Field<3, &SetMemberState::room>, Field<4, &SetMemberState::read_up_to>,
                           Field<5, &SetMemberState::muted>>;
  bool operator==(const SetMemberState&) const = default;
};

// Finds or creates the group of the caller and other accounts, and makes all of them members.
struct OpenGroup {
  static constexpr std::uint32_t kNumber = 42;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  std::vector<AccountId> accounts;

  using Fields = FieldList<Field<1, &OpenGroup::request>, Field<2, &OpenGroup::principal>,
                           Field<3, &OpenGroup::accounts>>;
  bool operator==(const OpenGroup&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(accounts.size() >= kMinGroupPeers && accounts.size() <= kMaxGroupPeers,
                      "the group has too few or too many accounts");
  }
};

// Makes a room a default room or, with `remove`, an ordinary room again. Every enabled account that is not a
// bot joins a default room.
struct SetDefaultRoom {
  static constexpr std::uint32_t kNumber = 43;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  RoomId room;
  bool remove = false;

  using Fields = FieldList<Field<1, &SetDefaultRoom::request>, Field<2, &SetDefaultRoom::principal>,
                           Field<3, &SetDefaultRoom::origin>, Field<4, &SetDefaultRoom::room>,
                           Field<5, &SetDefaultRoom::remove>>;
  bool operator==(const SetDefaultRoom&) const = default;
};

}  // namespace parley::chat
