#include "chat/tables/imports/import_table.h"

#include <sodium.h>

#include <algorithm>

namespace parley::chat {
namespace {

std::string concealed_import_key(const std::string& key) {
  std::string hash(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()),
                     reinterpret_cast<const unsigned char*>(key.data()), key.size());
  return hash;
}

}  // namespace

void ImportTable::clear_cache() {
  message_keys_.reset();
  locked_.reset();
}

std::optional<ImportKeyRow> ImportTable::find_key(const ImportScope& scope, const std::string& key) {
  const auto find = [&](const std::string& stored) {
    return sql_.first<ImportKeyRow>(
        "SELECT id, fingerprint FROM import_key WHERE kind = ? AND scope = ? AND key = ?", scope.kind,
        scope.conversation, SqlBlob{stored});
  };
  const auto row = find(key);
  return row || scope.kind != ImportKeyKind::conversation ? row : find(concealed_import_key(key));
}

bool ImportTable::has_key(const ImportScope& scope, const std::string& key) {
  if (message_keys_ && message_keys_->scope == scope) {
    if (key == message_keys_->last_inserted) {
      return true;
    }
    // A key above the greatest stored key is not in the table. This comparison agrees with the ORDER BY in
    // insert_key(), because both std::string and SQLite compare keys as unsigned bytes.
    if (key > message_keys_->greatest) {
      return false;
    }
  }
  return find_key(scope, key).has_value();
}

void ImportTable::insert_key(const ImportScope& scope, const std::string& key, const ImportKeyRow& row) {
  sql_.execute("INSERT INTO import_key VALUES (?, ?, ?, ?, ?)", scope.kind, scope.conversation, SqlBlob{key},
               row.id, row.fingerprint);
  if (scope.kind != ImportKeyKind::message) {
    return;
  }
  if (!message_keys_ || message_keys_->scope != scope) {
    const auto greatest = sql_.first<std::string>(
        "SELECT key FROM import_key WHERE kind = ? AND scope = ? ORDER BY key DESC LIMIT 1", scope.kind,
        scope.conversation);
    message_keys_ = {.scope = scope, .greatest = greatest.value_or(key)};
  }
  message_keys_->last_inserted = key;
  if (key > message_keys_->greatest) {
    message_keys_->greatest = key;
  }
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

void ImportTable::conceal_key_of(RoomId room) {
  const auto key =
      sql_.first<std::string>("SELECT key FROM import_key WHERE kind = ? AND scope = 0 AND id = ?",
                              ImportKeyKind::conversation, room);
  if (key) {
    const ImportKeyRow row = *find_key({ImportKeyKind::conversation}, *key);
    sql_.execute("DELETE FROM import_key WHERE kind = ? AND scope = 0 AND key = ?",
                 ImportKeyKind::conversation, SqlBlob{*key});
    insert_key({ImportKeyKind::conversation}, concealed_import_key(*key), row);
  }
}

}  // namespace parley::chat
