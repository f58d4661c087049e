// Value types for access control: registration, links, sessions, the login rate limit and the audit log. The
// enumerators' numbers are also used in the log, the state or the API, so they must not change.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chat/model/types.h"

namespace parley::chat {

// Determines whether new accounts can be created.
enum class Registration : std::uint8_t { open = 1, by_invitation = 2, closed = 3 };
// An account's status: ordinary, admin or disabled.
enum class Standing : std::uint8_t { member = 1, admin = 2, disabled = 3 };

// Describes the client that a call came from.
struct Origin {
  static constexpr std::size_t kMaxBytes = 64;  // The limit for each of the three strings.
  std::string address;
  // The client's IPv4 address or IPv6 /64 prefix. Failed logins from the same network are counted together.
  std::string network;
  std::string device;
  // The newest state format that all nodes are known to support. Optional; see command.proto.
  // Applying a command with this Origin raises the state to this format, even if the command does not need
  // it. Waiting until a feature needs the format would be risky: a node might be unreachable by then, and
  // could not confirm its support.
  std::optional<StateFormat> format;
  bool operator==(const Origin&) const = default;
};

// Refers to an account by name. If `id` is set, the name must still belong to that account (rule 17).
struct AccountRef {
  std::string name;
  AccountId id;
  bool operator==(const AccountRef&) const = default;
};

// The position of the entry that created the link.
using LinkId = base::StrongId<struct LinkIdTag>;
// The hash of the secret code in an invitation or password reset link. The code itself is never stored.
// Hook::secret also uses this type. For an incoming hook, it holds the hash of the token in the hook's URL.
// For other hooks, it holds a random salt.
struct LinkHash {
  std::array<std::uint8_t, 32> bytes{};
  bool operator==(const LinkHash&) const = default;
};
// Hashes the secret code of an invitation or reset link, ignoring the code's case and any whitespace around
// it.
[[nodiscard]] LinkHash hash_link_code(std::string_view code);

struct Link {
  LinkId id;
  // For a password reset link, the name of the account whose password will be reset. Empty for an invitation.
  std::string reset_account_name;
  std::string created_by;  // Empty if the operator created the link.
  std::int64_t expires_at_unix_ms = 0;
  std::uint32_t uses_left = 0;
  // The names of the rooms that an invited account joins, except those that are hidden from the viewer.
  std::vector<std::string> rooms;
};

// The facts about the whole chat that the login screen shows.
struct ChatInfo {
  std::string name;           // Empty if no name was set.
  bool has_accounts = false;  // Bots do not count, because they cannot log in or become the admin.
};

// Identifies a session in the list of sessions that users see. It cannot be used to authenticate.
using SessionId = base::StrongId<struct SessionIdTag>;
[[nodiscard]] SessionId session_id_of(const SessionHash& session);

struct SessionView {
  SessionId id;
  std::string address;
  std::string device;
  std::int64_t created_at_unix_ms = 0;
  std::int64_t renewed_at_unix_ms = 0;
};

// A hash of the account name in a login attempt. Failed logins are counted under this key whether or not an
// account has that name. The name itself is not stored, because users sometimes type their password into the
// name field.
using LoginNameKey = base::StrongId<struct LoginNameKeyTag, std::uint32_t>;
[[nodiscard]] LoginNameKey login_name_key(std::string_view name);

// The state of the login rate limit for one network and one account name.
struct LoginLimitStatus {
  std::optional<std::int64_t> blocked_until_unix_ms;  // Absent if a login attempt is allowed now.
  // The priority of this login among those that wait for their password to be checked: the lowest score goes
  // first. The score grows with the network's recent failed logins. It is 0 only if the network is a known
  // address of the account and has no failed login for this name.
  std::size_t suspicion_score = 0;
};

// The kind of an entry in the audit log.
enum class AuditAction : std::uint8_t {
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
  set_chat_name = 20,
  added_default_room = 21,
  removed_default_room = 22,
  // The subject of the actions from here to `hook_gone` is a bot. The deletion of a bot is `deleted_account`.
  created_bot = 23,
  updated_bot = 24,
  added_bot_to_room = 25,
  removed_bot_from_room = 26,
  created_token = 27,
  rotated_token = 28,
  revoked_token = 29,
  created_hook = 30,
  updated_hook = 31,
  rotated_hook_secret = 32,
  deleted_hook = 33,
  hook_gone = 34,  // A hook was disabled because its server responded with HTTP status 410.
  enabled_push = 35,
  disabled_push = 36,
  set_rate_limits = 37,
  started_import = 38,
  // An import linked a person from another chat to an existing account. The audit entry names that account.
  linked_imported_person = 39,
  set_login_policy = 40,
  set_sso_provider = 41,
  removed_sso_provider = 42,
  linked_sso = 43,
  unlinked_sso = 44,
  logged_in_with_sso = 45,
  made_admin_by_sso = 46,
  made_member_by_sso = 47,
  added_second_factor = 48,
  removed_second_factor = 49,
  reset_second_factors = 50,
  created_recovery_codes = 51,
  used_recovery_code = 52,
  wrong_second_factor = 53,
  approved_device_login = 54,
  renamed_account = 55,
  erased_account = 56,
  erased_account_and_messages = 57,
  deleted_room = 58,
  set_retention = 59,  // The entry's `object` is the period in days.
  removed_room_retention = 60,
};

struct AuditEntry {
  Position position;
  std::int64_t at_unix_ms = 0;
  AuditAction action{};
  // None for a failed login, and for an action of the operator or of the cluster itself.
  AccountId actor;
  AccountId subject;
  LinkId link;
  std::string address;
  std::string device;
  std::string actor_name;
  std::string subject_name;
  RoomId room;
  // Empty if the room is private now, so that the audit log does not reveal a private room's name.
  std::string room_name;
  // The id of the bot token or hook that was affected, or the period in days for `set_retention`.
  std::uint64_t object = 0;
};

}  // namespace parley::chat
