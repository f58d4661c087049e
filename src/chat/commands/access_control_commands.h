// The commands for access control: failed logins, password resets, registration, links, an account's status
// and the chat's name. A command that an admin may give has an optional principal. If it is absent, the
// command comes from the operator, who has the rights of an admin. chat/commands/command.h explains the parts
// of a command.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/format_limits.h"
#include "chat/model/types.h"

namespace parley::chat {

// Records a failed login. It is proposed instead of the command that the correct password would have
// produced, and carries that command's request id and principal. Correct and wrong passwords thus both go
// through the log, and a caller cannot learn that a password was wrong before the failure is counted (rule
// 18).
struct WrongPassword {
  static constexpr std::uint32_t kNumber = 14;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  LoginNameKey name;
  AccountId account;  // None if no account has the name.
  // Whether the wrong password was given for a DeleteAccount. If so, this command is accepted even while the
  // disk is nearly full, like DeleteAccount itself, so that the failed login is still counted.
  bool is_for_deletion = false;

  using Fields = FieldList<Field<1, &WrongPassword::request>, Field<2, &WrongPassword::principal>,
                           Field<3, &WrongPassword::origin>, Field<4, &WrongPassword::name>,
                           Field<5, &WrongPassword::account>, Field<6, &WrongPassword::is_for_deletion>>;
  bool operator==(const WrongPassword&) const = default;
};

// Sets a new password with a password reset link.
struct ResetPassword {
  static constexpr std::uint32_t kNumber = 15;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Origin origin;
  LinkHash link;
  std::string new_password_hash;

  using Fields = FieldList<Field<1, &ResetPassword::request>, Field<2, &ResetPassword::origin>,
                           Field<3, &ResetPassword::link>, Field<4, &ResetPassword::new_password_hash>>;
  bool operator==(const ResetPassword&) const = default;

  void validate(CommandValidator& validator) const { validator.require_password_hash(new_password_hash); }
};

// Ends one or all sessions of an account.
struct EndSessions {
  static constexpr std::uint32_t kNumber = 16;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<AccountRef> target;  // If absent, the caller's own account, which needs no admin rights.
  std::optional<SessionId> session;  // If absent, all sessions end except the caller's current one.

  using Fields = FieldList<Field<1, &EndSessions::request>, Field<2, &EndSessions::principal>,
                           Field<3, &EndSessions::origin>, Field<4, &EndSessions::target>,
                           Field<5, &EndSessions::session>>;
  bool operator==(const EndSessions&) const = default;
};

// Sets who may create an account.
struct SetRegistration {
  static constexpr std::uint32_t kNumber = 17;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  Registration registration{};

  using Fields = FieldList<Field<1, &SetRegistration::request>, Field<2, &SetRegistration::principal>,
                           Field<3, &SetRegistration::origin>, Field<4, &SetRegistration::registration>>;
  bool operator==(const SetRegistration&) const = default;
};

// Creates an invitation or a password reset link.
struct MakeLink {
  static constexpr std::uint32_t kNumber = 18;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  LinkHash hash;
  // The account whose password the link resets. Absent for an invitation.
  std::optional<AccountRef> reset_account;
  std::uint32_t uses = 1;
  std::uint32_t days = 1;
  // The rooms that each invited account joins. A room is skipped if the join is not possible at that time,
  // for example because the room is archived or full.
  std::vector<RoomId> rooms;

  using Fields =
      FieldList<Field<1, &MakeLink::request>, Field<2, &MakeLink::principal>, Field<3, &MakeLink::origin>,
                Field<4, &MakeLink::hash>, Field<5, &MakeLink::reset_account>, Field<6, &MakeLink::uses>,
                Field<7, &MakeLink::days>, Field<8, &MakeLink::rooms>>;
  bool operator==(const MakeLink&) const = default;

  [[nodiscard]] StateFormat required_format() const {
    return std::max(rooms.empty() ? kSinceFormat : StateFormat::v5_activity,
                    origin.format.value_or(kSinceFormat));
  }

  void validate(CommandValidator& validator) const {
    validator.require(uses >= 1 && uses <= base::kMaxLinkUses && days >= 1 && days <= base::kMaxLinkDays,
                      "the link's number of uses or days is out of range");
    validator.require(rooms.size() <= (reset_account ? 0 : kMaxInvitationRooms),
                      "the link has too many rooms");
  }
};

// Deletes an invitation or a password reset link.
struct RevokeLink {
  static constexpr std::uint32_t kNumber = 19;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  LinkId link;

  using Fields = FieldList<Field<1, &RevokeLink::request>, Field<2, &RevokeLink::principal>,
                           Field<3, &RevokeLink::origin>, Field<4, &RevokeLink::link>>;
  bool operator==(const RevokeLink&) const = default;
};

// Makes an account ordinary, an admin or disabled.
struct SetStanding {
  static constexpr std::uint32_t kNumber = 20;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountRef target;
  Standing standing{};

  using Fields = FieldList<Field<1, &SetStanding::request>, Field<2, &SetStanding::principal>,
                           Field<3, &SetStanding::origin>, Field<4, &SetStanding::target>,
                           Field<5, &SetStanding::standing>>;
  bool operator==(const SetStanding&) const = default;
};

// Sets the name of the whole chat.
struct SetChatName {
  static constexpr std::uint32_t kNumber = 44;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::string name;  // If empty, the chat's name is removed.

  using Fields = FieldList<Field<1, &SetChatName::request>, Field<2, &SetChatName::principal>,
                           Field<3, &SetChatName::origin>, Field<4, &SetChatName::name>>;
  bool operator==(const SetChatName&) const = default;

  void validate(CommandValidator& validator) const { validator.require_line(name); }
};

}  // namespace parley::chat
