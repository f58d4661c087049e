// ImportTable holds the import keys, and a lock for each conversation that an import has written to. A key
// stays when its message or account is deleted, so that a later import does not bring the deleted content
// back.
//
// The tables exist from state format 8 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/import_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct ImportKeyRow {
  std::uint64_t id = 0;
  std::uint32_t fingerprint = 0;
};

struct ImportLockRow {
  ConversationId conversation;
  Position version;  // The position at which the conversation was last locked or unlocked.
  bool is_locked = false;
};

class ImportTable {
 public:
  ImportTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::v8_imports) {}
  void clear_cache();

  [[nodiscard]] std::optional<ImportKeyRow> find_key(const ImportScope& scope, const std::string& key);
  // Returns true if the key is stored. Applying an ImportMessage command calls this for the command's `key`
  // and for its `previous_key`, if it has one. MessageKeyCache usually answers both calls without a query:
  // - `key` usually sorts after the greatest stored key of its scope, which proves that `key` is not stored.
  // - `previous_key` usually equals the key that was inserted last, which proves that it is stored.
  [[nodiscard]] bool has_key(const ImportScope& scope, const std::string& key);
  void insert_key(const ImportScope& scope, const std::string& key, const ImportKeyRow& row);
  // Replaces the room's import key with its SHA-256 hash. This is done when the room is deleted, because the
  // key can contain the room's name, which must not stay in the state. Given the original key, find_key()
  // still finds the row, so a later import does not bring the room back.
  //
  // The cost of a call grows with the number of imported conversations, because the table has no index by id.
  void conceal_key_of(RoomId room);

  [[nodiscard]] std::optional<ImportLockRow> find_lock(ConversationId conversation);
  void put_lock(const ImportLockRow& row);
  // The results of the next two functions are cached, because every send checks for a lock.
  [[nodiscard]] const std::vector<ConversationId>& locked_conversations();
  [[nodiscard]] bool is_locked(ConversationId conversation);
  // Returns an upper bound on the positions of all imported messages, or none if there never was an import.
  // While any conversation is still being imported, the bound is `applied`, the last applied position.
  [[nodiscard]] Position end_of_imports(Position applied);

 private:
  // Caches two import keys of messages: the key that was inserted last, and the greatest stored key in the
  // same scope. The cache cannot become stale, because the keys of messages are never deleted, and the
  // rollback of a transaction clears the cache.
  struct MessageKeyCache {
    ImportScope scope;
    std::string last_inserted;
    std::string greatest;
  };

  Statements sql_;
  std::optional<MessageKeyCache> message_keys_;
  std::optional<std::vector<ConversationId>> locked_;
};

}  // namespace parley::chat
