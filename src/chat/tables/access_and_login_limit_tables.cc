#include "chat/tables/access_and_login_limit_tables.h"

#include <algorithm>

#include "chat/model/format_limits.h"

namespace parley::chat {
namespace {

constexpr int kRegistrationSetting = 1;

// Each category of the audit log has its own size limit, so that a flood of logins or failed logins cannot
// push out the record of what admins did. The SQL column is called `shelf`.
enum class Shelf : std::uint8_t { admins = 1, people = 2, guesses = 3 };

Shelf shelf_of(const AuditEntry& entry) {
  if (entry.action == Action::wrong_password) {
    return Shelf::guesses;
  }
  const bool is_of_others = entry.action == Action::ended_sessions && entry.actor != entry.subject;
  return is_of_others || entry.action >= Action::opened_registration ? Shelf::admins : Shelf::people;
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
  sql_.change("INSERT OR REPLACE INTO setting VALUES (?, ?)", kRegistrationSetting, registration);
}

std::expected<std::optional<LinkRow>, Verdict> AccessTable::admit(const std::optional<LinkHash>& invitation,
                                                                  std::int64_t now_ms) {
  const Registration way = registration();
  if (way == Registration::closed) {
    return std::unexpected(Verdict::registration_closed);
  }
  if (const auto found = invitation ? link(*invitation, now_ms) : std::nullopt;
      found && found->resets.is_none()) {
    return found;
  }
  if (way == Registration::open) {
    return std::nullopt;
  }
  return std::unexpected(invitation ? Verdict::no_such_link : Verdict::invitation_needed);
}

Standing AccessTable::standing(AccountId account) {
  // In format 1 the oldest account counts as the admin. The upgrade to format 2 stores the same choice.
  if (!sql_.has_tables()) {
    Run oldest(oldest_account_);
    return oldest.step() && oldest.id<AccountId>(0) == account ? Standing::admin : Standing::member;
  }
  return sql_.first<Standing>("SELECT standing FROM standing WHERE account = ?", account)
      .value_or(Standing::member);
}

void AccessTable::set_standing(AccountId account, Standing standing) {
  if (standing == Standing::member) {
    sql_.change("DELETE FROM standing WHERE account = ?", account);
  } else {
    sql_.change("INSERT OR REPLACE INTO standing VALUES (?, ?)", account, standing);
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
                             blob_of(hash.bytes), now_ms);
}

void AccessTable::insert_link(const LinkRow& link, const LinkHash& hash) {
  forget_cached();
  sql_.change("INSERT INTO link VALUES (?, ?, ?, ?, ?, ?, ?)", link.id, link.resets, link.creator,
              link.expires_ms, link.expires_at_unix_ms, link.uses_left, blob_of(hash.bytes));
}

void AccessTable::use_link(const LinkRow& link) {
  if (link.uses_left == 1) {
    erase_link(link.id);
  } else {
    sql_.change("UPDATE link SET uses_left = uses_left - 1 WHERE id = ?", link.id);
  }
}

void AccessTable::erase_link(LinkId id) {
  forget_cached();
  sql_.change("DELETE FROM link WHERE id = ?", id);
}

void AccessTable::erase_links_of(AccountId account) {
  forget_cached();
  sql_.change("DELETE FROM link WHERE ? IN (creator, resets)", account);
}

std::size_t AccessTable::erase_expired(std::int64_t now_ms, std::size_t limit) {
  forget_cached();
  return sql_.change(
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
                               blob_of(session.bytes));
}

void AccessTable::insert_device(const SessionHash& session, const DeviceRow& device) {
  sql_.change("INSERT INTO device VALUES (?, ?, ?, ?)", blob_of(session.bytes), device.at_unix_ms,
              device.address, device.name);
}

std::size_t AccessTable::erase_device(const SessionHash& session) {
  return sql_.change("DELETE FROM device WHERE session = ?", blob_of(session.bytes));
}

void AuditTable::append(const AuditEntry& entry, std::int64_t kept) {
  const Shelf shelf = shelf_of(entry);
  const std::int64_t serial =
      1 + sql_.first<std::int64_t>("SELECT serial FROM audit WHERE shelf = ? ORDER BY position DESC", shelf)
              .value_or(0);
  sql_.change("INSERT INTO audit VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", entry.position, shelf, serial,
              entry.at_unix_ms, entry.action, entry.actor, entry.subject, entry.link, entry.address,
              entry.device);
  if (serial > kept) {
    sql_.change("DELETE FROM audit WHERE position = (SELECT min(position) FROM audit WHERE shelf = ?)",
                shelf);
  }
}

std::vector<AuditEntry> AuditTable::before(Position position, bool admins_only, std::size_t limit) {
  return sql_.all<AuditEntry>(
      "SELECT position, at_unix_ms, action, actor, subject, link, address, device, "
      "(SELECT name FROM account WHERE id = actor), (SELECT name FROM account WHERE id = subject) "
      "FROM audit WHERE position < ? AND (NOT ? OR shelf = ?) ORDER BY position DESC LIMIT ?",
      position, admins_only, Shelf::admins, limit);
}

std::vector<AccountId> AuditTable::subjects_between(Action action, Position after, Position until) {
  return sql_.all<AccountId>("SELECT subject FROM audit WHERE position > ? AND position <= ? AND action = ?",
                             after, until, action);
}

void GuessTable::note_home(AccountId account, const std::string& network, Position position) {
  sql_.change("DELETE FROM home WHERE account = ? AND network = ?", account, network);
  sql_.change("INSERT INTO home VALUES (?, ?, ?)", account, position, network);
  sql_.change(
      "DELETE FROM home WHERE account = ?1 AND position = "
      "(SELECT position FROM home WHERE account = ?1 ORDER BY position DESC LIMIT 1 OFFSET ?2)",
      account, kHomesOfAccount);
}

void GuessTable::erase_homes(AccountId account) {
  sql_.change("DELETE FROM home WHERE account = ?", account);
}

std::vector<std::int64_t> GuessTable::expiries_ms(NameKey name, const std::string& network,
                                                  std::int64_t now_ms) {
  return sql_.all<std::int64_t>(
      "SELECT expires_ms FROM guess WHERE name = ? AND network = ? AND expires_ms > ? ORDER BY position DESC",
      name, network, now_ms);
}

GuessBudget GuessTable::budget(NameKey name, AccountId account, const std::string& network,
                               const Stamp& now) {
  const std::int64_t now_ms = now.cluster_time_ms;
  const auto of_both = expiries_ms(name, network, now_ms);
  std::int64_t until_ms = below_limit_at_ms(of_both, kGuessesOfNetworkAtName);
  GuessBudget budget{.suspicion = of_both.size()};
  // The remaining limits apply only if the network is not a known address of the account.
  if (!sql_.first<int>("SELECT 1 FROM home WHERE account = ? AND network = ?", account, network)) {
    const auto at_name = sql_.all<std::int64_t>(
        "SELECT expires_ms FROM guess WHERE name = ? AND expires_ms > ? ORDER BY position DESC", name,
        now_ms);
    const auto of_network = sql_.all<std::int64_t>(
        "SELECT expires_ms FROM guess WHERE network = ? AND expires_ms > ? ORDER BY position DESC", network,
        now_ms);
    until_ms =
        std::max({until_ms, below_limit_at_ms(of_network, kGuessesOfNetwork),
                  below_limit_at_ms(at_name, kGuessesAtName),
                  std::min(below_limit_at_ms(at_name, kGuessesUntilSiege), below_limit_at_ms(of_both, 1))});
    budget.suspicion = 1 + of_network.size();
  }
  if (until_ms != 0) {
    budget.spent_until_unix_ms = now.wall_unix_ms + (until_ms - now_ms);
  }
  return budget;
}

bool GuessTable::insert(Position position, NameKey name, const std::string& network, std::int64_t now_ms) {
  forget_cached();
  sql_.change("INSERT INTO guess VALUES (?, ?, ?, ?)", position, now_ms + kGuessLifetime_ms, name, network);
  return expiries_ms(name, network, now_ms).size() == 1;
}

void GuessTable::forgive(NameKey name, const std::string& network) {
  forget_cached();
  sql_.change("DELETE FROM guess WHERE name = ? AND network = ?", name, network);
}

std::size_t GuessTable::erase_expired(std::int64_t now_ms, std::size_t limit) {
  forget_cached();
  return sql_.change(
      "DELETE FROM guess WHERE expires_ms <= ? AND position IN (SELECT position FROM guess ORDER BY position "
      "LIMIT ?)",
      now_ms, limit);
}

std::optional<std::int64_t> GuessTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_.emplace(sql_.first<std::int64_t>("SELECT expires_ms FROM guess ORDER BY position"));
  }
  return *first_expiry_ms_;
}

}  // namespace parley::chat
