// The words of who may come in: standing, links, sessions, the audit log. The numbers of the enumerations are
// those of the log and of the API. Owned by: nobody, values. Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chat/types.h"

namespace parley::chat {

enum class Registration : std::uint8_t { open = 1, by_invitation = 2, closed = 3 };
enum class Standing : std::uint8_t { member = 1, admin = 2, disabled = 3 };

// Where a call came from.
struct Origin {
  static constexpr std::size_t kMaxBytes = 64;  // of each
  std::string address;
  std::string network;  // whose guesses count together: an IPv4 address, or a /64 of IPv6
  std::string device;
  // One after `teams` that all members know. The state takes it on now, since one of them may be away when it
  // is first needed.
  std::optional<StateFormat> format;
  bool operator==(const Origin&) const = default;
};

// Rule 17: with an id, the name must still be that account's.
struct Whom {
  std::string name;
  AccountId id;
  bool operator==(const Whom&) const = default;
};

// The position that made it.
using LinkId = base::StrongId<struct LinkIdTag>;
// What is kept of a link's code.
struct LinkHash {
  std::array<std::uint8_t, 32> bytes{};
  bool operator==(const LinkHash&) const = default;
};
// Blanks around the code, and its case, do not count.
[[nodiscard]] LinkHash hash_of_code(std::string_view code);

struct Link {
  LinkId id;
  std::string resets;      // empty: an invitation
  std::string created_by;  // empty: the operator
  std::int64_t expires_at_unix_ms = 0;
  std::uint32_t uses_left = 0;
};

// Names a session for people, and opens nothing.
using SessionId = base::StrongId<struct SessionIdTag>;
[[nodiscard]] SessionId id_of(const SessionHash& session);

struct SessionView {
  SessionId id;
  std::string address;
  std::string device;
  std::int64_t created_at_unix_ms = 0;
  std::int64_t renewed_at_unix_ms = 0;
};

// Guesses at a name count whether or not it is an account's. The name is not kept: people type passwords
// there.
using NameKey = base::StrongId<struct NameKeyTag, std::uint32_t>;
[[nodiscard]] NameKey key_of_name(std::string_view name);

// Of one network at one name.
struct GuessBudget {
  std::optional<std::int64_t> spent_until_unix_ms;  // nothing: it may guess
  std::size_t suspicion = 0;                        // 0: the account is at home there, and nobody has erred
};

enum class Action : std::uint8_t {
  registered = 1,
  logged_in = 2,
  logged_out = 3,
  changed_password = 4,
  deleted_account = 5,
  reset_password = 6,
  wrong_password = 7,
  ended_sessions = 8,
  opened_registration = 9,
  required_invitations = 10,
  closed_registration = 11,
  created_invitation = 12,
  created_reset_link = 13,
  revoked_link = 14,
  made_member = 15,
  made_admin = 16,
  disabled = 17,
  set_file_limits = 18,
  deleted_files = 19,
};

struct AuditEntry {
  Position position;
  std::int64_t at_unix_ms = 0;
  Action action{};
  AccountId actor;  // none: the operator, or nobody known
  AccountId subject;
  LinkId link;
  std::string address;
  std::string device;
  std::string actor_name;
  std::string subject_name;
};

}  // namespace parley::chat
