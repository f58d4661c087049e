// The commands for accounts, sessions and profiles. chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/account_names.h"
#include "chat/model/room_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Creates an account, and opens its first session.
struct CreateAccount {
  static constexpr std::uint32_t kNumber = 1;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  std::string name;           // In lower case.
  std::string password_hash;  // In libsodium's string format for argon2id.
  SessionHash session;
  std::optional<Origin> origin;
  std::optional<LinkHash> invitation;

  using Fields = FieldList<Field<1, &CreateAccount::request>, Field<2, &CreateAccount::name>,
                           Field<3, &CreateAccount::password_hash>, Field<4, &CreateAccount::session>,
                           Field<5, &CreateAccount::origin>, Field<6, &CreateAccount::invitation>>;
  bool operator==(const CreateAccount&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(is_valid_name(name), "the account name is invalid");
    validator.require(origin || !invitation, "an invitation requires an origin");
    validator.require_password_hash(password_hash);
  }
};

// Opens a session or, if the login needs a second factor, stores `session` as a login ticket. The service
// verified the password before it proposed this command, and `checked_version` is the version of the
// account's password at that time. The API has no request id for a login, so the node generates one for each
// attempt. Without a request id, a command that enters the log twice could reopen a session that has ended in
// between.
struct LogIn {
  static constexpr std::uint32_t kNumber = 2;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  AccountId account;
  PasswordVersion checked_version;
  SessionHash session;
  std::optional<Origin> origin;

  using Fields =
      FieldList<Field<1, &LogIn::request>, Field<2, &LogIn::account>, Field<3, &LogIn::checked_version>,
                Field<4, &LogIn::session>, Field<5, &LogIn::origin>>;
  bool operator==(const LogIn&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!account.is_none(), "the account id is missing");
  }
};

// Ends the principal's session.
struct LogOut {
  static constexpr std::uint32_t kNumber = 3;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  Principal principal;
  std::optional<Origin> origin;

  using Fields =
      FieldList<Field<1, &LogOut::request>, Field<2, &LogOut::principal>, Field<3, &LogOut::origin>>;
  bool operator==(const LogOut&) const = default;
};

// Sets a new password. The service verified the old password before it proposed this command.
// `checked_version` is the version of the account's password at that time, so that a change in between is
// detected.
struct ChangePassword {
  static constexpr std::uint32_t kNumber = 4;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  Principal principal;
  PasswordVersion checked_version;
  std::string new_password_hash;
  std::optional<Origin> origin;

  using Fields = FieldList<Field<1, &ChangePassword::request>, Field<2, &ChangePassword::principal>,
                           Field<3, &ChangePassword::checked_version>,
                           Field<4, &ChangePassword::new_password_hash>, Field<5, &ChangePassword::origin>>;
  bool operator==(const ChangePassword&) const = default;

  void validate(CommandValidator& validator) const { validator.require_password_hash(new_password_hash); }
};

// Deletes the principal's account. As for ChangePassword, the service verified the password before it
// proposed this command.
struct DeleteAccount {
  static constexpr std::uint32_t kNumber = 5;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  Principal principal;
  PasswordVersion checked_version;
  std::optional<Origin> origin;

  using Fields = FieldList<Field<1, &DeleteAccount::request>, Field<2, &DeleteAccount::principal>,
                           Field<3, &DeleteAccount::checked_version>, Field<4, &DeleteAccount::origin>>;
  bool operator==(const DeleteAccount&) const = default;
};

// Restarts the lifetime of a session that is in use. Has no effect if the session has ended, or if it was
// opened or renewed less than a day ago.
struct RenewSession {
  static constexpr std::uint32_t kNumber = 12;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  Principal principal;

  using Fields = FieldList<Field<1, &RenewSession::principal>>;
  bool operator==(const RenewSession&) const = default;
};

// Changes the principal's profile. An absent field stays unchanged.
struct SetProfile {
  static constexpr std::uint32_t kNumber = 27;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  std::optional<NormalizedName> display_name;
  std::optional<std::string> about;

  using Fields = FieldList<Field<1, &SetProfile::request>, Field<2, &SetProfile::principal>,
                           Field<3, &SetProfile::display_name>, Field<4, &SetProfile::about>>;
  bool operator==(const SetProfile&) const = default;

  void validate(CommandValidator& validator) const { validator.require_line(about.value_or("")); }
};

}  // namespace parley::chat
