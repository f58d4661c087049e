// Value types and limits for the login policy, second factors and single sign-on (docs/login-design.md). The
// limits are part of state format 9, so changing one requires a new format.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "chat/model/types.h"

namespace parley::chat {

inline constexpr std::int64_t kSessionHour_ms = 3'600'000;
inline constexpr std::uint32_t kMaxSessionHours = 365 * 24;
inline constexpr std::uint32_t kMaxSsoSessionHours = 30 * 24;
// How long a login ticket is valid, and how long a session counts as a recent login.
inline constexpr std::int64_t kLoginWindow_ms = 15LL * 60 * 1000;
inline constexpr std::int64_t kMaxTicketsPerAccount = 10;
inline constexpr std::int64_t kMaxPasskeys = 10;
inline constexpr std::size_t kRecoveryCodes = 10;
inline constexpr std::size_t kRecoveryHashBytes = 32;
inline constexpr std::size_t kMaxLoginTextBytes = 1'024;
inline constexpr std::size_t kMaxLoginKeyBytes = 2'048;
inline constexpr std::size_t kMaxSubjectBytes = 255;
// After this many wrong codes in a row, the account's authenticator app is blocked for kFirstCodeBlock_ms.
// Each further wrong code doubles that time, at most kMaxCodeBlockDoublings times (to about 17 hours).
inline constexpr std::int64_t kWrongCodesBeforeBlock = 5;
inline constexpr std::int64_t kFirstCodeBlock_ms = 60'000;
inline constexpr std::int64_t kMaxCodeBlockDoublings = 10;

// The position of the entry that added the factor.
using FactorId = base::StrongId<struct FactorIdTag>;
enum class FactorKind : std::uint8_t { totp = 1, passkey = 2 };

// Identifies a login ticket, which is the secret of a login that has begun but has no session yet.
struct TicketHash {
  std::array<std::uint8_t, 32> bytes{};
  bool operator==(const TicketHash&) const = default;
};

struct LoginTicket {
  AccountId account;
  std::int64_t expires_ms = 0;  // In cluster time.
  // The session that approved a device login. None if the ticket comes from a correct password.
  SessionHash approver;
};

struct LoginPolicy {
  bool requires_second_factor = false;
  std::uint32_t max_session_hours = 0;  // 0 if sessions have no maximum lifetime.
  std::int64_t limited_since_ms = 0;    // The cluster time at which the maximum lifetime was turned on.
  AccountId emergency_admin;            // If set, only this account may log in with a password.
  bool operator==(const LoginPolicy&) const = default;

  // Whether the account may log in with a password. Pass none to ask about a new account.
  [[nodiscard]] bool allows_password(AccountId account) const {
    return emergency_admin.is_none() || emergency_admin == account;
  }
};

}  // namespace parley::chat
