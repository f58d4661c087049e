// HookTable holds the hooks, and the idempotency keys of the messages that they have recently posted.
//
// The tables exist from state format 7 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chat/model/integration_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// Records that a hook has posted a message with an idempotency key.
struct HookKeyRow {
  Position position;  // The position of the post.
  HookId hook;
  std::uint64_t key = 0;     // The hash of the idempotency key.
  std::uint64_t digest = 0;  // The post's request digest, which reveals a key that is reused for other text.
};

class HookTable {
 public:
  HookTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v7_integrations) {}

  [[nodiscard]] std::optional<Hook> find(HookId id);
  // Returns the incoming hook whose token has the hash `secret`.
  [[nodiscard]] std::optional<Hook> find_incoming(const LinkHash& secret);
  // Returns all hooks, of which there are at most kMaxHooks, in id order.
  [[nodiscard]] std::vector<Hook> all();
  // Replaces any hook with the same id.
  void put(const Hook& hook);
  // Deletes the hook, but not its idempotency keys, because there may be too many to delete in one command.
  // Later calls of insert_key() delete those keys once they have expired.
  void erase(HookId id);

  // Finds an earlier post to `hook` by the hash of its idempotency key, and returns that post's request
  // digest. Returns nullopt if the key is unused or expired.
  [[nodiscard]] std::optional<std::uint64_t> digest_of_key(HookId hook, std::uint64_t key,
                                                           std::int64_t now_ms);
  // Stores a key for kIdempotencyKeyLifetime_ms. Also deletes a few expired keys, so that the table needs no
  // other clean-up.
  void insert_key(const HookKeyRow& row, std::int64_t now_ms);

 private:
  Statements sql_;
};

}  // namespace parley::chat
