// The tables for access control:
// - AccessTable holds the registration setting, each account's status, links, and the sessions' devices.
// - AuditTable holds the audit log.
// - FailedLoginTable holds failed logins and known addresses, and implements the login rate limit.
//
// These tables exist from state format 2 on. Private to chat, and used only on the thread that owns the
// Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/model/access_types.h"
#include "chat/model/command_result.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct LinkRow {
  LinkId id;
  AccountId reset_account;              // The account whose password the link resets. None for an invitation.
  AccountId creator;                    // None if the operator created the link.
  std::int64_t expires_ms = 0;          // In cluster time, which decides the expiry.
  std::int64_t expires_at_unix_ms = 0;  // In wall time, for display.
  std::uint32_t uses_left = 0;
};

// Records when, from where and with which program a session was opened.
struct DeviceRow {
  std::int64_t at_unix_ms = 0;
  std::string address;
  std::string name;
};

class AccessTable {
 public:
  AccessTable(SQLite::Database& db, const StateFormat& format);
  void clear_cache() { first_expiry_ms_.reset(); }

  [[nodiscard]] Registration registration();
  void set_registration(Registration registration);
  // Checks whether a new account may be created. On success, returns the invitation that the registration
  // uses, if any. Otherwise returns the reason for the refusal.
  [[nodiscard]] std::expected<std::optional<LinkRow>, Verdict> check_registration(
      const std::optional<LinkHash>& invitation, std::int64_t now_ms);

  [[nodiscard]] Standing standing(AccountId account);
  void set_standing(AccountId account, Standing standing);
  [[nodiscard]] bool has_admin_besides(AccountId account);

  // links() and link() return only links that have not expired.
  [[nodiscard]] std::vector<LinkRow> links(std::int64_t now_ms);
  [[nodiscard]] std::optional<LinkRow> link(const LinkHash& hash, std::int64_t now_ms);
  void insert_link(const LinkRow& link, const LinkHash& hash);
  void use_link(const LinkRow& link);
  void erase_link(LinkId id);
  // Erases the links that the account created and the links that reset its password. Call this when the
  // account's password or status changes, because a link must not outlast either.
  void erase_links_of(AccountId account);
  // Erases at most `limit` expired links, and returns their number.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t limit);
  // Returns the cluster time at which the next link expires. The result is cached.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();

  [[nodiscard]] std::optional<DeviceRow> device(const SessionHash& session);
  void insert_device(const SessionHash& session, const DeviceRow& device);
  // Returns the number of rows deleted.
  std::size_t erase_device(const SessionHash& session);

 private:
  Statements sql_;
  PreparedStatement oldest_account_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
};

class AuditTable {
 public:
  AuditTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::teams) {}

  // Appends the entry. If the entry's category then has more than `max_entries` entries, deletes the oldest
  // of them.
  void append(const AuditEntry& entry, std::int64_t max_entries);
  // Returns the entries before `position`, newest first.
  [[nodiscard]] std::vector<AuditEntry> before(Position position, bool admins_only, std::size_t limit);
  // Returns the accounts to which `action` was done at a position in (after, until].
  [[nodiscard]] std::vector<AccountId> subjects_between(AuditAction action, Position after, Position until);

 private:
  Statements sql_;
};

// Implements the login rate limit, whose numbers are in chat/model/format_limits.h. A "network" is an IPv4
// address or an IPv6 /64 prefix.
class FailedLoginTable {
 public:
  FailedLoginTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::teams) {}
  void clear_cache() { first_expiry_ms_.reset(); }

  // Records that the account has logged in from `network`. Only the latest kMaxKnownAddresses networks are
  // kept.
  void add_known_address(AccountId account, const std::string& network, Position position);
  void erase_known_addresses(AccountId account);

  // Returns whether `network` may try a password for `name` now and, if not, until when it is blocked.
  // `account` is the account with that name, or none.
  [[nodiscard]] LoginLimitStatus limit_status(LoginNameKey name, AccountId account,
                                              const std::string& network, const Timestamp& now);
  // Records a failed login. Returns whether it is the only unexpired failed login of this network for this
  // name.
  [[nodiscard]] bool insert(Position position, LoginNameKey name, const std::string& network,
                            std::int64_t now_ms);
  void erase_failures(LoginNameKey name, const std::string& network);
  // Erases at most `limit` expired failed logins, and returns their number.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t limit);
  // Returns the cluster time at which the next failed login expires. The result is cached.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();

 private:
  // Returns when each of the network's unexpired failed logins for `name` expires, latest first.
  [[nodiscard]] std::vector<std::int64_t> expiries_ms(LoginNameKey name, const std::string& network,
                                                      std::int64_t now_ms);

  Statements sql_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
};

}  // namespace parley::chat
