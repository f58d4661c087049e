#include "chat/tables/integrations/hook_table.h"

namespace parley::chat {
namespace {

// How many expired idempotency keys are deleted, at most, whenever a key is inserted. It is more than one, so
// that the table shrinks again after a burst of posts.
constexpr int kKeysErasedPerInsert = 4;

}  // namespace

std::optional<Hook> HookTable::find(HookId id) {
  return sql_.first<Hook>("SELECT * FROM hook WHERE id = ?", id);
}

std::optional<Hook> HookTable::find_incoming(const LinkHash& secret) {
  return sql_.first<Hook>("SELECT * FROM hook WHERE secret = ? AND kind = ? ORDER BY id",
                          to_sql_blob(secret.bytes), HookKind::incoming);
}

std::vector<Hook> HookTable::all() { return sql_.all<Hook>("SELECT * FROM hook ORDER BY id"); }

void HookTable::put(const Hook& hook) {
  sql_.execute("INSERT OR REPLACE INTO hook VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", hook.id, hook.version,
               hook.kind, hook.bot, hook.room, hook.command, hook.description, hook.url, hook.mentions_only,
               hook.is_enabled, to_sql_blob(hook.secret.bytes));
}

void HookTable::erase(HookId id) { sql_.execute("DELETE FROM hook WHERE id = ?", id); }

std::optional<std::uint64_t> HookTable::digest_of_key(HookId hook, std::uint64_t key, std::int64_t now_ms) {
  return sql_.first<std::uint64_t>(
      "SELECT digest FROM hook_key WHERE hook = ? AND key = ? AND expires_ms > ?", hook, key, now_ms);
}

void HookTable::insert_key(const HookKeyRow& row, std::int64_t now_ms) {
  // All keys have the same lifetime, so the keys with the lowest positions expire first.
  sql_.execute(
      "DELETE FROM hook_key WHERE expires_ms <= ? AND position IN "
      "(SELECT position FROM hook_key ORDER BY position LIMIT ?)",
      now_ms, kKeysErasedPerInsert);
  sql_.execute("INSERT INTO hook_key VALUES (?, ?, ?, ?, ?)", row.position, row.hook, row.key, row.digest,
               now_ms + kIdempotencyKeyLifetime_ms);
}

}  // namespace parley::chat
