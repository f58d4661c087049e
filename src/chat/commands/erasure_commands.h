// The commands with which an admin or the operator renames an account, erases a person, deletes a room or
// sets a retention period. chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/account_names.h"
#include "chat/model/erasure_types.h"

namespace parley::chat {

// Changes an account's login name.
struct RenameAccount {
  static constexpr std::uint32_t kNumber = 78;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountRef target;
  std::string new_name;

  using Fields = FieldList<Field<1, &RenameAccount::request>, Field<2, &RenameAccount::principal>,
                           Field<3, &RenameAccount::origin>, Field<4, &RenameAccount::target>,
                           Field<5, &RenameAccount::new_name>>;
  bool operator==(const RenameAccount&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(is_valid_name(new_name), "the new name is invalid");
  }
};

// Deletes a person's account and renames it to "erased-ID", where ID is the account's id. Tasks then erase
// further personal data. They also erase the person's messages if `erases_messages` is set.
struct EraseAccount {
  static constexpr std::uint32_t kNumber = 79;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountRef target;  // If given by id, the target may be a deleted account.
  bool erases_messages = false;

  using Fields = FieldList<Field<1, &EraseAccount::request>, Field<2, &EraseAccount::principal>,
                           Field<3, &EraseAccount::origin>, Field<4, &EraseAccount::target>,
                           Field<5, &EraseAccount::erases_messages>>;
  bool operator==(const EraseAccount&) const = default;
};

// Deletes a room. Tasks erase its messages.
struct DeleteRoom {
  static constexpr std::uint32_t kNumber = 80;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  RoomId room;

  using Fields = FieldList<Field<1, &DeleteRoom::request>, Field<2, &DeleteRoom::principal>,
                           Field<3, &DeleteRoom::origin>, Field<4, &DeleteRoom::room>>;
  bool operator==(const DeleteRoom&) const = default;
};

// Sets for how long messages are kept.
struct SetRetention {
  static constexpr std::uint32_t kNumber = 81;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  RoomId room;                        // None for the whole chat.
  std::optional<std::uint64_t> days;  // 0 means forever. If absent, the room follows the chat's period.

  using Fields = FieldList<Field<1, &SetRetention::request>, Field<2, &SetRetention::principal>,
                           Field<3, &SetRetention::origin>, Field<4, &SetRetention::room>,
                           Field<5, &SetRetention::days>>;
  bool operator==(const SetRetention&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(days ? *days <= kMaxRetentionDays : !room.is_none(), "the retention period is invalid");
  }
};

}  // namespace parley::chat
