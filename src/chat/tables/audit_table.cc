#include "chat/tables/audit_table.h"

namespace parley::chat {
namespace {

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

// The column `subject` holds the id of an account or of a room. Both ids are log positions, so an id never
// belongs to both.
std::uint64_t subject_column_of(const AuditEntry& entry) {
  return entry.room.is_none() ? entry.subject.value() : entry.room.value();
}

}  // namespace

void AuditTable::append(const AuditEntry& entry, std::int64_t max_entries) {
  const AuditCategory category = audit_category_of(entry);
  const std::int64_t serial =
      1 +
      sql_.first<std::int64_t>("SELECT serial FROM audit WHERE shelf = ? ORDER BY position DESC", category)
          .value_or(0);
  sql_.execute("INSERT INTO audit VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", entry.position, category, serial,
               entry.at_unix_ms, entry.action, entry.actor, subject_column_of(entry), entry.link,
               entry.address, entry.device);
  if (serial > max_entries) {
    sql_.execute("DELETE FROM audit WHERE position = (SELECT min(position) FROM audit WHERE shelf = ?)",
                 category);
  }
}

std::vector<AuditEntry> AuditTable::before(Position position, bool admins_only, std::size_t limit) {
  return sql_.all<AuditEntry>(
      "SELECT position, at_unix_ms, action, actor, "
      "CASE WHEN room.id IS NULL THEN subject ELSE 0 END, link, address, device, "
      "(SELECT name FROM account WHERE id = actor), (SELECT name FROM account WHERE id = subject), "
      "room.id, CASE WHEN room.by_invitation THEN '' ELSE room.name END "
      "FROM audit LEFT JOIN room ON room.id = subject "
      "WHERE position < ? AND (NOT ? OR shelf = ?) ORDER BY position DESC LIMIT ?",
      position, admins_only, AuditCategory::admins, limit);
}

std::vector<AccountId> AuditTable::subjects_between(AuditAction action, Position after, Position until) {
  return sql_.all<AccountId>("SELECT subject FROM audit WHERE position > ? AND position <= ? AND action = ?",
                             after, until, action);
}

}  // namespace parley::chat
