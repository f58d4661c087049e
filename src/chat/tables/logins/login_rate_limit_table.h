// LoginRateLimitTable holds failed logins and known addresses, and implements the login rate limit. The
// limits themselves are in chat/model/format_limits.h. A "network" is an IPv4 address or an IPv6 /64 prefix.
//
// The tables exist from state format 2 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/model/access_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

class LoginRateLimitTable {
 public:
  LoginRateLimitTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v2_rooms) {}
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
  // Returns the expiry times of the failed logins for `name` from `network`, latest first. Leaves out the
  // failed logins that have expired already.
  [[nodiscard]] std::vector<std::int64_t> expiries_ms(LoginNameKey name, const std::string& network,
                                                      std::int64_t now_ms);

  Statements sql_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
};

}  // namespace parley::chat
