// The commands for the login policy, second factors and device logins (docs/login-design.md).
// chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/login_types.h"

namespace parley::chat {

// Changes the login policy. An absent field stays unchanged.
struct SetLoginPolicy {
  static constexpr std::uint32_t kNumber = 69;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<bool> requires_second_factor;      // Applies to logins with a password.
  std::optional<std::uint32_t> max_session_hours;  // 0 removes the limit.
  // The name of the only account that may still use a password. Empty allows passwords for everyone.
  std::optional<std::string> emergency_admin;

  using Fields =
      FieldList<Field<1, &SetLoginPolicy::request>, Field<2, &SetLoginPolicy::principal>,
                Field<3, &SetLoginPolicy::origin>, Field<4, &SetLoginPolicy::requires_second_factor>,
                Field<5, &SetLoginPolicy::max_session_hours>, Field<6, &SetLoginPolicy::emergency_admin>>;
  bool operator==(const SetLoginPolicy&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(max_session_hours.value_or(0) <= kMaxSessionHours, "the session lifetime is too long");
    validator.require_line(emergency_admin.value_or(""));
  }
};

// An authenticator app or a passkey.
struct SecondFactor {
  FactorKind kind{};          // 1 for an authenticator app, 2 for a passkey.
  std::string label;          // The name that the user chose.
  std::string key;            // The encrypted TOTP secret, or the passkey's public key.
  std::string credential_id;  // Empty for an authenticator app.
  std::string web_origin;     // The origin of the web page that created the passkey.
  // For an authenticator app, the number of the 30-second time step to which the last accepted code belongs.
  // For a passkey, the last signature count.
  std::uint32_t counter = 0;

  using Fields = FieldList<Field<1, &SecondFactor::kind>, Field<2, &SecondFactor::label>,
                           Field<3, &SecondFactor::key>, Field<4, &SecondFactor::credential_id>,
                           Field<5, &SecondFactor::web_origin>, Field<6, &SecondFactor::counter>>;
  bool operator==(const SecondFactor&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(kind == FactorKind::totp || kind == FactorKind::passkey,
                      "the kind of factor is unknown");
    validator.require_line(label);
    validator.require(key.size() <= kMaxLoginKeyBytes && credential_id.size() <= kMaxLoginKeyBytes &&
                          is_valid_text(web_origin, kMaxLoginTextBytes),
                      "a field of the factor is too long or not UTF-8");
  }
};

// Adds a factor that the service has verified. The caller is either logged in, or has a pending login that
// this command completes.
struct AddSecondFactor {
  static constexpr std::uint32_t kNumber = 70;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;  // Present if the caller is logged in.
  Origin origin;
  std::optional<TicketHash> ticket;    // The hash of the pending login's ticket, if not logged in.
  std::optional<SessionHash> session;  // The session to open for the pending login.
  SecondFactor factor;                 // The factor to add.
  // The concatenated hashes of new recovery codes. Empty keeps the existing codes.
  std::string recovery_hashes;

  using Fields = FieldList<Field<1, &AddSecondFactor::request>, Field<2, &AddSecondFactor::principal>,
                           Field<3, &AddSecondFactor::origin>, Field<4, &AddSecondFactor::ticket>,
                           Field<5, &AddSecondFactor::session>, Field<6, &AddSecondFactor::factor>,
                           Field<7, &AddSecondFactor::recovery_hashes>>;
  bool operator==(const AddSecondFactor&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(
        principal.has_value() != ticket.has_value() && ticket.has_value() == session.has_value(),
        "the command needs either a principal, or a ticket and a session");
    validator.require(
        recovery_hashes.empty() || recovery_hashes.size() == kRecoveryCodes * kRecoveryHashBytes,
        "the recovery codes have the wrong size");
  }
};

// Removes one of the caller's own factors, or all factors of another account.
struct RemoveSecondFactors {
  static constexpr std::uint32_t kNumber = 71;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<AccountRef> target;  // The account whose factors an admin resets.
  FactorId factor;                   // The caller's factor, if there is no target.

  using Fields = FieldList<Field<1, &RemoveSecondFactors::request>, Field<2, &RemoveSecondFactors::principal>,
                           Field<3, &RemoveSecondFactors::origin>, Field<4, &RemoveSecondFactors::target>,
                           Field<5, &RemoveSecondFactors::factor>>;
  bool operator==(const RemoveSecondFactors&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(principal || target, "the operator must name an account");
  }
};

// Replaces the caller's recovery codes.
struct SetRecoveryCodes {
  static constexpr std::uint32_t kNumber = 72;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  Principal principal;
  Origin origin;
  std::string recovery_hashes;  // The concatenated hashes of the codes.

  using Fields = FieldList<Field<1, &SetRecoveryCodes::request>, Field<2, &SetRecoveryCodes::principal>,
                           Field<3, &SetRecoveryCodes::origin>, Field<4, &SetRecoveryCodes::recovery_hashes>>;
  bool operator==(const SetRecoveryCodes&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(recovery_hashes.size() == kRecoveryCodes * kRecoveryHashBytes,
                      "the recovery codes have the wrong size");
  }
};

// Exchanges a login ticket for a session. A ticket from ApproveDeviceLogin needs no second factor.
//
// The service has already verified an authenticator app's code or a passkey's signature. The state machine
// checks a recovery code itself, and refuses a recovery code or an app's code that was used before. The state
// machine also refuses a passkey whose signature count has not risen, unless the stored count is 0.
//
// The service also proposes this command if an app's code was wrong, so that the failure is counted before
// the caller learns the result. In that case neither `factor` nor `recovery_hash` is set.
struct CompleteLogin {
  static constexpr std::uint32_t kNumber = 73;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  Origin origin;
  TicketHash ticket;          // The login to complete.
  SessionHash session;        // The session to open.
  FactorId factor;            // The factor whose code or signature was correct.
  std::uint32_t counter = 0;  // The code's 30-second step, or the passkey's signature count.
  std::string recovery_hash;  // The hash of the recovery code that the user entered.

  using Fields = FieldList<Field<1, &CompleteLogin::request>, Field<2, &CompleteLogin::origin>,
                           Field<3, &CompleteLogin::ticket>, Field<4, &CompleteLogin::session>,
                           Field<5, &CompleteLogin::factor>, Field<6, &CompleteLogin::counter>,
                           Field<7, &CompleteLogin::recovery_hash>>;
  bool operator==(const CompleteLogin&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(recovery_hash.empty() || recovery_hash.size() == kRecoveryHashBytes,
                      "the recovery code has the wrong size");
  }
};

// Creates a login ticket with which another program can open a session of the caller's account.
struct ApproveDeviceLogin {
  static constexpr std::uint32_t kNumber = 74;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  Principal principal;
  Origin origin;
  TicketHash ticket;  // Derived from the code that the program shows.

  using Fields = FieldList<Field<1, &ApproveDeviceLogin::request>, Field<2, &ApproveDeviceLogin::principal>,
                           Field<3, &ApproveDeviceLogin::origin>, Field<4, &ApproveDeviceLogin::ticket>>;
  bool operator==(const ApproveDeviceLogin&) const = default;
};

}  // namespace parley::chat
