// AuditTable holds the audit log, which records logins, changes to accounts and what admins did. Each entry
// belongs to one of three categories: admin actions, user actions and failed logins.
//
// The table exists from state format 2 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <vector>

#include "chat/model/access_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

class AuditTable {
 public:
  AuditTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::v2_rooms) {}

  // Appends the entry. If the entry's category then has more than `max_entries` entries, deletes that
  // category's oldest entry.
  void append(const AuditEntry& entry, std::int64_t max_entries);
  // Returns up to `limit` entries before `position`, newest first. With `admins_only`, returns only the
  // entries in the category for admin actions.
  [[nodiscard]] std::vector<AuditEntry> before(Position position, bool admins_only, std::size_t limit);
  // Finds the entries with this `action` whose position is in (after, until]. Returns their subjects, which
  // are the accounts to which the action was done.
  [[nodiscard]] std::vector<AccountId> subjects_between(AuditAction action, Position after, Position until);
  // Examines the `limit` entries that follow position `after`, and clears the address and the device in the
  // account's entries. An entry is the account's if the account is its actor, or is the subject of an entry
  // without an actor, such as a failed login. Returns the last position examined, or none at the end of the
  // audit log.
  [[nodiscard]] Position erase_origins(AccountId account, Position after, std::size_t limit);

 private:
  Statements sql_;
};

}  // namespace parley::chat
