#include "chat/tables/imports/import_table.h"

#include <algorithm>

namespace parley::chat {

void ImportTable::clear_cache() {
  last_scope_ = {};
  locked_.reset();
}

std::optional<ImportKeyRow> ImportTable::find_key(const ImportScope& scope, const std::string& key) {
  return sql_.first<ImportKeyRow>(
      "SELECT id, fingerprint FROM import_key WHERE kind = ? AND scope = ? AND key = ?", scope.kind,
      scope.conversation, SqlBlob{key});
}

bool ImportTable::has_key(const ImportScope& scope, const std::string& key) {
  return (scope == last_scope_ && key == last_key_) || find_key(scope, key).has_value();
}

void ImportTable::insert_key(const ImportScope& scope, const std::string& key, const ImportKeyRow& row) {
  sql_.execute("INSERT INTO import_key VALUES (?, ?, ?, ?, ?)", scope.kind, scope.conversation, SqlBlob{key},
               row.id, row.fingerprint);
  last_scope_ = scope;
  last_key_ = key;
}

std::optional<ImportLockRow> ImportTable::find_lock(ConversationId conversation) {
  return sql_.first<ImportLockRow>("SELECT * FROM import_lock WHERE conversation = ?", conversation);
}

void ImportTable::put_lock(const ImportLockRow& row) {
  locked_.reset();
  sql_.execute("INSERT OR REPLACE INTO import_lock VALUES (?, ?, ?)", row.conversation, row.version,
               row.is_locked);
}

const std::vector<ConversationId>& ImportTable::locked_conversations() {
  if (!locked_) {
    locked_ =
        sql_.all<ConversationId>("SELECT conversation FROM import_lock WHERE locked = 1 ORDER BY version");
  }
  return *locked_;
}

bool ImportTable::is_locked(ConversationId conversation) {
  return std::ranges::count(locked_conversations(), conversation) > 0;
}

Position ImportTable::end_of_imports(Position applied) {
  if (!locked_conversations().empty()) {
    return applied;
  }
  return sql_
      .first<Position>("SELECT version FROM import_lock WHERE locked = 0 ORDER BY version DESC LIMIT 1")
      .value_or(Position());
}

}  // namespace parley::chat
