// The commands for single sign-on (docs/login-design.md). chat/commands/command.h explains the parts of a
// command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/account_names.h"
#include "chat/model/login_types.h"

namespace parley::chat {

// The settings of the OpenID Connect provider. `parley.v1.SsoProvider` explains each of them.
struct SsoProvider {
  std::string issuer;                // The provider's issuer URL.
  std::string client_id;             // The chat's id at the provider.
  std::string sealed_client_secret;  // Encrypted. Empty if there is no secret.
  std::string label;                 // The provider's name on the login button.
  std::string scopes;                // Further scopes, separated by spaces.
  std::string admission_rule;        // Decides who may log in. May be empty.
  std::string admin_rule;            // Decides who is an admin. May be empty.
  // New accounts need no invitation if this is true or if `admission_rule` is set.
  bool skips_invitation = false;
  std::uint32_t session_hours = 0;  // The lifetime of a session from single sign-on.

  using Fields = FieldList<Field<1, &SsoProvider::issuer>, Field<2, &SsoProvider::client_id>,
                           Field<3, &SsoProvider::sealed_client_secret>, Field<4, &SsoProvider::label>,
                           Field<5, &SsoProvider::scopes>, Field<6, &SsoProvider::admission_rule>,
                           Field<7, &SsoProvider::admin_rule>, Field<8, &SsoProvider::skips_invitation>,
                           Field<9, &SsoProvider::session_hours>>;
  bool operator==(const SsoProvider&) const = default;

  void validate(CommandValidator& validator) const {
    for (const std::string* text : {&issuer, &client_id, &label, &scopes, &admission_rule, &admin_rule}) {
      validator.require(is_valid_text(*text, kMaxLoginTextBytes),
                        "a setting of the provider is too long or not UTF-8");
    }
    validator.require(sealed_client_secret.size() <= kMaxLoginKeyBytes, "the client secret is too long");
    validator.require(session_hours >= 1 && session_hours <= kMaxSsoSessionHours,
                      "the session lifetime is out of range");
  }
};

// Configures single sign-on.
struct SetSsoProvider {
  static constexpr std::uint32_t kNumber = 75;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<SsoProvider> provider;  // Absent turns single sign-on off.

  using Fields = FieldList<Field<1, &SetSsoProvider::request>, Field<2, &SetSsoProvider::principal>,
                           Field<3, &SetSsoProvider::origin>, Field<4, &SetSsoProvider::provider>>;
  bool operator==(const SetSsoProvider&) const = default;
};

// Opens a session for an identity whose ID token the service has verified. If the field `link` identifies a
// password reset, the command links the identity to the account that is being reset. Otherwise, if the
// identity has no account, the command creates one, provided that the rules for registration allow that.
struct LogInWithSso {
  static constexpr std::uint32_t kNumber = 76;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  Origin origin;
  // The version of the provider's settings against which the ID token was verified.
  Position provider_version;
  std::string subject;          // The identity's `sub` claim.
  SessionHash session;          // The session to open.
  std::string name;             // The name for a new account. Empty if the provider suggested no usable name.
  NormalizedName display_name;  // The display name for a new account.
  std::optional<bool> is_admin;  // The result of the admin rule, if there is such a rule.
  // An invitation, or the reset link of an existing account to which the identity is to be linked.
  std::optional<LinkHash> link;

  using Fields = FieldList<Field<1, &LogInWithSso::request>, Field<2, &LogInWithSso::origin>,
                           Field<3, &LogInWithSso::provider_version>, Field<4, &LogInWithSso::subject>,
                           Field<5, &LogInWithSso::session>, Field<6, &LogInWithSso::name>,
                           Field<7, &LogInWithSso::display_name>, Field<8, &LogInWithSso::is_admin>,
                           Field<9, &LogInWithSso::link>>;
  bool operator==(const LogInWithSso&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!subject.empty() && is_valid_text(subject, kMaxSubjectBytes), "the subject is invalid");
    validator.require(name.empty() || is_valid_name(name), "the account name is invalid");
  }
};

// Links an account to an identity at the provider, or unlinks it.
struct SetSsoIdentity {
  static constexpr std::uint32_t kNumber = 77;
  static constexpr StateFormat kSinceFormat = StateFormat::v9_logins_and_erasure;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<AccountRef> target;  // If absent, the caller's own account.
  std::string subject;               // The identity's `sub` claim. Empty unlinks the account.
  // The version of the provider's settings against which the ID token was verified. Used only if callers link
  // their own account.
  Position provider_version;

  using Fields = FieldList<Field<1, &SetSsoIdentity::request>, Field<2, &SetSsoIdentity::principal>,
                           Field<3, &SetSsoIdentity::origin>, Field<4, &SetSsoIdentity::target>,
                           Field<5, &SetSsoIdentity::subject>, Field<6, &SetSsoIdentity::provider_version>>;
  bool operator==(const SetSsoIdentity&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(principal || target, "the operator must name an account");
    validator.require(is_valid_text(subject, kMaxSubjectBytes), "the subject is invalid");
  }
};

}  // namespace parley::chat
