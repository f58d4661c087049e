#include "chat/tables/access_and_login_limit_tables.h"

#include <algorithm>

#include "chat/model/format_limits.h"

namespace parley::chat {
namespace {

constexpr int kRegistrationSetting = 1;

// Each category of the audit log has its own size limit, so that a flood of logins or failed logins cannot
// push out the record of what admins did. The SQL column is called `shelf`.
enum class AuditCategory : std::uint8_t { admins = 1, users = 2, failed_logins = 3 };

AuditCategory audit_category_of(const AuditEntry& entry) {
  if (entry.action == AuditAction::wrong_password) {
    return AuditCategory::failed_logins;
  }
  const bool affects_other_account =
      entry.action == AuditAction::ended_sessions && entry.actor != entry.subject;
  return affects_other_account || entry.action >= AuditAction::opened_registration ? AuditCategory::admins
                                                                                   : AuditCategory::users;
}

// Given the expiry times of failed logins, returns the time at which fewer than `limit` of them remain.
// Returns 0 if there are already fewer.
std::int64_t below_limit_at_ms(const std::vector<std::int64_t>& latest_first_ms, std::size_t limit) {
  return latest_first_ms.size() < limit ? 0 : latest_first_ms[limit - 1];
}

}  // namespace

AccessTable::AccessTable(SQLite::Database& db, const StateFormat& format)
    : sql_(db, format, StateFormat::teams),
      oldest_account_(db, "SELECT id FROM account WHERE alive = 1 ORDER BY id LIMIT 1") {}

Registration AccessTable::registration() {
  return sql_.first<Registration>("SELECT value FROM setting WHERE id = ?", kRegistrationSetting)
      .value_or(Registration::open);
}

void AccessTable::set_registration(Registration registration) {
  sql_.execute("INSERT OR REPLACE INTO setting VALUES (?, ?)", kRegistrationSetting, registration);
}

std::expected<std::optional<LinkRow>, Verdict> AccessTable::check_registration(
    const std::optional<LinkHash>& invitation, std::int64_t now_ms) {
  const Registration mode = registration();
  if (mode == Registration::closed) {
    return std::unexpected(Verdict::registration_closed);
  }
  if (const auto found = invitation ? link(*invitation, now_ms) : std::nullopt;
      found && found->reset_account.is_none()) {
    return found;
  }
  if (mode == Registration::open) {
    return std::nullopt;
  }
  return std::unexpected(invitation ? Verdict::no_such_link : Verdict::invitation_needed);
}

Standing AccessTable::standing(AccountId account) {
  // In format 1 the oldest account counts as the admin. The upgrade to format 2 stores the same choice.
  if (!sql_.has_tables()) {
    StatementRun oldest(oldest_account_);
    return oldest.step() && oldest.id<AccountId>(0) == account ? Standing::admin : Standing::member;
  }
  return sql_.first<Standing>("SELECT standing FROM standing WHERE account = ?", account)
      .value_or(Standing::member);
}

void AccessTable::set_standing(AccountId account, Standing standing) {
  if (standing == Standing::member) {
    sql_.execute("DELETE FROM standing WHERE account = ?", account);
  } else {
    sql_.execute("INSERT OR REPLACE INTO standing VALUES (?, ?)", account, standing);
  }
}

bool AccessTable::has_admin_besides(AccountId account) {
  return sql_
      .first<int>("SELECT 1 FROM standing WHERE standing = ? AND account != ?", Standing::admin, account)
      .has_value();
}

std::vector<LinkRow> AccessTable::links(std::int64_t now_ms) {
  return sql_.all<LinkRow>("SELECT * FROM link WHERE expires_ms > ? ORDER BY id", now_ms);
}

std::optional<LinkRow> AccessTable::link(const LinkHash& hash, std::int64_t now_ms) {
  return sql_.first<LinkRow>("SELECT * FROM link WHERE hash = ? AND expires_ms > ? ORDER BY id",
                             to_sql_blob(hash.bytes), now_ms);
}

void AccessTable::insert_link(const LinkRow& link, const LinkHash& hash) {
  clear_cache();
  sql_.execute("INSERT INTO link VALUES (?, ?, ?, ?, ?, ?, ?)", link.id, link.reset_account, link.creator,
               link.expires_ms, link.expires_at_unix_ms, link.uses_left, to_sql_blob(hash.bytes));
}

void AccessTable::use_link(const LinkRow& link) {
  if (link.uses_left == 1) {
    erase_link(link.id);
  } else {
    sql_.execute("UPDATE link SET uses_left = uses_left - 1 WHERE id = ?", link.id);
  }
}

void AccessTable::erase_link(LinkId id) {
  clear_cache();
  sql_.execute("DELETE FROM link WHERE id = ?", id);
}

void AccessTable::erase_links_of(AccountId account) {
  clear_cache();
  sql_.execute("DELETE FROM link WHERE ? IN (creator, resets)", account);
}

std::size_t AccessTable::erase_expired(std::int64_t now_ms, std::size_t limit) {
  clear_cache();
  return sql_.execute(
      "DELETE FROM link WHERE id IN (SELECT id FROM link WHERE expires_ms <= ? ORDER BY id LIMIT ?)", now_ms,
      limit);
}

std::optional<std::int64_t> AccessTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_.emplace(
        sql_.first<std::int64_t>("SELECT expires_ms FROM link ORDER BY expires_ms LIMIT 1"));
  }
  return *first_expiry_ms_;
}

std::optional<DeviceRow> AccessTable::device(const SessionHash& session) {
  return sql_.first<DeviceRow>("SELECT at_unix_ms, address, name FROM device WHERE session = ?",
                               to_sql_blob(session.bytes));
}

void AccessTable::insert_device(const SessionHash& session, const DeviceRow& device) {
  sql_.execute("INSERT INTO device VALUES (?, ?, ?, ?)", to_sql_blob(session.bytes), device.at_unix_ms,
               device.address, device.name);
}

std::size_t AccessTable::erase_device(const SessionHash& session) {
  return sql_.execute("DELETE FROM device WHERE session = ?", to_sql_blob(session.bytes));
}

void AuditTable::append(const AuditEntry& entry, std::int64_t max_entries) {
  const AuditCategory category = audit_category_of(entry);
  const std::int64_t serial =
      1 +
      sql_.first<std::int64_t>("SELECT serial FROM audit WHERE shelf = ? ORDER BY position DESC", category)
          .value_or(0);
  sql_.execute("INSERT INTO audit VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", entry.position, category, serial,
               entry.at_unix_ms, entry.action, entry.actor, entry.subject, entry.link, entry.address,
               entry.device);
  if (serial > max_entries) {
    sql_.execute("DELETE FROM audit WHERE position = (SELECT min(position) FROM audit WHERE shelf = ?)",
                 category);
  }
}

std::vector<AuditEntry> AuditTable::before(Position position, bool admins_only, std::size_t limit) {
  return sql_.all<AuditEntry>(
      "SELECT position, at_unix_ms, action, actor, subject, link, address, device, "
      "(SELECT name FROM account WHERE id = actor), (SELECT name FROM account WHERE id = subject) "
      "FROM audit WHERE position < ? AND (NOT ? OR shelf = ?) ORDER BY position DESC LIMIT ?",
      position, admins_only, AuditCategory::admins, limit);
}

std::vector<AccountId> AuditTable::subjects_between(AuditAction action, Position after, Position until) {
  return sql_.all<AccountId>("SELECT subject FROM audit WHERE position > ? AND position <= ? AND action = ?",
                             after, until, action);
}

void FailedLoginTable::add_known_address(AccountId account, const std::string& network, Position position) {
  sql_.execute("DELETE FROM home WHERE account = ? AND network = ?", account, network);
  sql_.execute("INSERT INTO home VALUES (?, ?, ?)", account, position, network);
  sql_.execute(
      "DELETE FROM home WHERE account = ?1 AND position = "
      "(SELECT position FROM home WHERE account = ?1 ORDER BY position DESC LIMIT 1 OFFSET ?2)",
      account, kMaxKnownAddresses);
}

void FailedLoginTable::erase_known_addresses(AccountId account) {
  sql_.execute("DELETE FROM home WHERE account = ?", account);
}

std::vector<std::int64_t> FailedLoginTable::expiries_ms(LoginNameKey name, const std::string& network,
                                                        std::int64_t now_ms) {
  return sql_.all<std::int64_t>(
      "SELECT expires_ms FROM guess WHERE name = ? AND network = ? AND expires_ms > ? ORDER BY position DESC",
      name, network, now_ms);
}

LoginLimitStatus FailedLoginTable::limit_status(LoginNameKey name, AccountId account,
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

bool FailedLoginTable::insert(Position position, LoginNameKey name, const std::string& network,
                              std::int64_t now_ms) {
  clear_cache();
  sql_.execute("INSERT INTO guess VALUES (?, ?, ?, ?)", position, now_ms + kFailedLoginLifetime_ms, name,
               network);
  return expiries_ms(name, network, now_ms).size() == 1;
}

void FailedLoginTable::erase_failures(LoginNameKey name, const std::string& network) {
  clear_cache();
  sql_.execute("DELETE FROM guess WHERE name = ? AND network = ?", name, network);
}

std::size_t FailedLoginTable::erase_expired(std::int64_t now_ms, std::size_t limit) {
  clear_cache();
  return sql_.execute(
      "DELETE FROM guess WHERE expires_ms <= ? AND position IN (SELECT position FROM guess ORDER BY position "
      "LIMIT ?)",
      now_ms, limit);
}

std::optional<std::int64_t> FailedLoginTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_.emplace(sql_.first<std::int64_t>("SELECT expires_ms FROM guess ORDER BY position"));
  }
  return *first_expiry_ms_;
}

}  // namespace parley::chat
