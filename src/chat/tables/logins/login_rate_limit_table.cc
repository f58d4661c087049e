#include "chat/tables/logins/login_rate_limit_table.h"

#include <algorithm>

#include "chat/model/format_limits.h"

namespace parley::chat {
namespace {

// Given the expiry times of failed logins, returns the time at which fewer than `limit` of them remain.
// Returns 0 if there are already fewer.
std::int64_t below_limit_at_ms(const std::vector<std::int64_t>& latest_first_ms, std::size_t limit) {
  return latest_first_ms.size() < limit ? 0 : latest_first_ms[limit - 1];
}

}  // namespace

void LoginRateLimitTable::add_known_address(AccountId account, const std::string& network,
                                            Position position) {
  sql_.execute("DELETE FROM home WHERE account = ? AND network = ?", account, network);
  sql_.execute("INSERT INTO home VALUES (?, ?, ?)", account, position, network);
  sql_.execute(
      "DELETE FROM home WHERE account = ?1 AND position = "
      "(SELECT position FROM home WHERE account = ?1 ORDER BY position DESC LIMIT 1 OFFSET ?2)",
      account, kMaxKnownAddresses);
}

void LoginRateLimitTable::erase_known_addresses(AccountId account) {
  sql_.execute("DELETE FROM home WHERE account = ?", account);
}

std::vector<std::int64_t> LoginRateLimitTable::expiries_ms(LoginNameKey name, const std::string& network,
                                                           std::int64_t now_ms) {
  return sql_.all<std::int64_t>(
      "SELECT expires_ms FROM guess WHERE name = ? AND network = ? AND expires_ms > ? ORDER BY position DESC",
      name, network, now_ms);
}

LoginLimitStatus LoginRateLimitTable::limit_status(LoginNameKey name, AccountId account,
                                                   const std::string& network, const Timestamp& now) {
  const std::int64_t now_ms = now.cluster_time_ms;
  const auto by_network_and_name = expiries_ms(name, network, now_ms);
  std::int64_t until_ms = below_limit_at_ms(by_network_and_name, kMaxFailedLoginsPerNetworkAndName);
  LoginLimitStatus status{.suspicion_score = by_network_and_name.size()};
  // The remaining limits apply only if the network is not a known address of the account.
  if (!sql_.first<int>("SELECT 1 FROM home WHERE account = ? AND network = ?", account, network)) {
    const auto by_name = sql_.all<std::int64_t>(
        "SELECT expires_ms FROM guess WHERE name = ? AND expires_ms > ? ORDER BY position DESC", name,
        now_ms);
    const auto by_network = sql_.all<std::int64_t>(
        "SELECT expires_ms FROM guess WHERE network = ? AND expires_ms > ? ORDER BY position DESC", network,
        now_ms);
    until_ms = std::max({until_ms, below_limit_at_ms(by_network, kMaxFailedLoginsPerNetwork),
                         below_limit_at_ms(by_name, kMaxFailedLoginsPerName),
                         std::min(below_limit_at_ms(by_name, kFailedLoginsBeforeStrictLimit),
                                  below_limit_at_ms(by_network_and_name, 1))});
    status.suspicion_score = 1 + by_network.size();
  }
  if (until_ms != 0) {
    status.blocked_until_unix_ms = now.wall_unix_ms + (until_ms - now_ms);
  }
  return status;
}

bool LoginRateLimitTable::insert(Position position, LoginNameKey name, const std::string& network,
                                 std::int64_t now_ms) {
  clear_cache();
  sql_.execute("INSERT INTO guess VALUES (?, ?, ?, ?)", position, now_ms + kFailedLoginLifetime_ms, name,
               network);
  return expiries_ms(name, network, now_ms).size() == 1;
}

void LoginRateLimitTable::erase_failures(LoginNameKey name, const std::string& network) {
  clear_cache();
  sql_.execute("DELETE FROM guess WHERE name = ? AND network = ?", name, network);
}

std::size_t LoginRateLimitTable::erase_expired(std::int64_t now_ms, std::size_t limit) {
  clear_cache();
  return sql_.execute(
      "DELETE FROM guess WHERE expires_ms <= ? AND position IN (SELECT position FROM guess ORDER BY position "
      "LIMIT ?)",
      now_ms, limit);
}

std::optional<std::int64_t> LoginRateLimitTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_.emplace(sql_.first<std::int64_t>("SELECT expires_ms FROM guess ORDER BY position"));
  }
  return *first_expiry_ms_;
}

}  // namespace parley::chat
