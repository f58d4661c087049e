// The rows and query results that describe how accounts log in. The table classes in this folder are private
// to src/chat, but other layers may use these value types.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/commands/login_policy_and_factor_commands.h"
#include "chat/commands/sso_commands.h"

namespace parley::chat {

struct StoredFactor {
  FactorId id;
  std::int64_t created_at_unix_ms = 0;
  SecondFactor factor;
};

struct StoredProvider {
  Position version;  // The position of the last change to the settings.
  SsoProvider settings;
};

struct LoginSettings {
  LoginPolicy policy;
  std::string emergency_admin_name;
  std::optional<StoredProvider> provider;
};

struct LoginMethods {
  Account account;
  bool has_password = false;
  std::string sso_subject;  // Empty unless the account is linked to the current provider.
  std::vector<StoredFactor> factors;
  std::uint32_t recovery_codes_left = 0;
};

// Describes the login that opened a session.
struct SessionLogin {
  AccountId account;
  Position position;  // The position that opened or last renewed the session.
  bool is_from_sso = false;
  std::int64_t logged_in_at_unix_ms = 0;
  std::int64_t expires_at_unix_ms = 0;
};

}  // namespace parley::chat
