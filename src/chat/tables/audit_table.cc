#include "chat/tables/audit_table.h"

#include <algorithm>

namespace parley::chat {
namespace {

// Each category of the audit log has its own size limit, so that a flood of logins or failed logins cannot
// push out the record of what admins did. The category is stored in the SQL column `shelf`.
enum class AuditCategory : std::uint8_t { admins = 1, users = 2, failed_logins = 3 };

AuditCategory audit_category_of(const AuditEntry& entry) {
  using enum AuditAction;
  switch (entry.action) {
    case wrong_password:
    case wrong_second_factor:
      return AuditCategory::failed_logins;
    case ended_sessions:
    case deleted_account:
    case linked_sso:
    case unlinked_sso:
      return entry.actor == entry.subject ? AuditCategory::users : AuditCategory::admins;
    case logged_in_with_sso:
    case added_second_factor:
    case removed_second_factor:
    case created_recovery_codes:
    case used_recovery_code:
    case approved_device_login:
      return AuditCategory::users;
    default:
      return entry.action >= opened_registration ? AuditCategory::admins : AuditCategory::users;
  }
}

// The column `subject` holds the id of an account or of a room. Each id is the log position of the entry that
// created the account or room, so an account and a room never have the same id.
std::uint64_t subject_column_of(const AuditEntry& entry) {
  return entry.room.is_none() ? entry.subject.value() : entry.room.value();
}

// The column `link` holds different kinds of value, depending on the entry's action. Reading a row copies the
// column into both `entry.link` and `entry.object`. This function clears the copies that do not apply:
// - The id of an invitation link or a password reset link belongs in `entry.link`.
// - The id of a bot's token or hook belongs in `entry.object`. So does the period in days of `set_retention`.
// - The id of a bot's room belongs in neither, because the query has already put it into `entry.room`.
void interpret_link_column(AuditEntry& entry) {
  const bool is_about_bot = entry.action >= AuditAction::created_bot;
  if (is_about_bot) {
    entry.link = {};
  }
  if (!is_about_bot || (!entry.room.is_none() && entry.action != AuditAction::set_retention)) {
    entry.object = 0;
  }
}

}  // namespace

void AuditTable::append(const AuditEntry& entry, std::int64_t max_entries) {
  const AuditCategory category = audit_category_of(entry);
  const std::int64_t serial =
      1 +
      sql_.first<std::int64_t>("SELECT serial FROM audit WHERE shelf = ? ORDER BY position DESC", category)
          .value_or(0);
  sql_.execute("INSERT INTO audit VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", entry.position, category, serial,
               entry.at_unix_ms, entry.action, entry.actor, subject_column_of(entry),
               entry.link.is_none() ? entry.object : entry.link.value(), entry.address, entry.device);
  if (serial > max_entries) {
    sql_.execute("DELETE FROM audit WHERE position = (SELECT min(position) FROM audit WHERE shelf = ?)",
                 category);
  }
}

std::vector<AuditEntry> AuditTable::before(Position position, bool admins_only, std::size_t limit) {
  std::vector<AuditEntry> entries = sql_.all<AuditEntry>(
      "SELECT position, at_unix_ms, action, actor, "
      "CASE WHEN room.id = subject THEN 0 ELSE subject END, link, address, device, "
      "(SELECT name FROM account WHERE id = actor), (SELECT name FROM account WHERE id = subject), "
      "room.id, CASE WHEN room.by_invitation THEN '' ELSE room.name END, link "
      "FROM audit LEFT JOIN room ON room.id = CASE WHEN action IN (?, ?) THEN link ELSE subject END "
      "WHERE position < ? AND (NOT ? OR shelf = ?) ORDER BY position DESC LIMIT ?",
      AuditAction::added_bot_to_room, AuditAction::removed_bot_from_room, position, admins_only,
      AuditCategory::admins, limit);
  std::ranges::for_each(entries, interpret_link_column);
  return entries;
}

std::vector<AccountId> AuditTable::subjects_between(AuditAction action, Position after, Position until) {
  return sql_.all<AccountId>("SELECT subject FROM audit WHERE position > ? AND position <= ? AND action = ?",
                             after, until, action);
}

Position AuditTable::erase_origins(AccountId account, Position after, std::size_t limit) {
  const auto last = sql_.first<Position>(
      "SELECT position FROM audit WHERE position > ? ORDER BY position LIMIT 1 OFFSET ?", after, limit - 1);
  sql_.execute(
      "UPDATE audit SET address = '', device = '' WHERE position > ?1 AND position <= ?2 AND (actor = ?3 OR "
      "(actor = 0 AND subject = ?3))",
      after, last.value_or(Position(INT64_MAX)), account);
  return last.value_or(Position());
}

}  // namespace parley::chat
