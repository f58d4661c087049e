// SessionTable stores the sessions. Each row is keyed by the position that opened or last renewed the
// session. An unused session expires a fixed time after that point, and cluster time never decreases, so the
// order of positions is also the order of expiry. A session can end earlier if it has a deadline of its own,
// or if the login policy sets a maximum lifetime. LoginPolicyTable handles both cases. Private to chat, and
// used only on the thread that owns the Store.
#pragma once

#include <cstring>
#include <optional>
#include <vector>

#include "base/limits.h"
#include "chat/model/bounded_cache.h"
#include "chat/model/format_limits.h"
#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

struct SessionRow {
  Position position;
  SessionHash hash;
  AccountId account;
  std::int64_t created_ms = 0;  // In cluster time, like `expires_ms`.
  std::int64_t expires_ms = 0;

  [[nodiscard]] bool is_renewable(std::int64_t now_ms) const {
    return now_ms - (expires_ms - base::kSessionLifetime_ms) >= kSessionRenewalInterval_ms;
  }
  [[nodiscard]] bool was_renewed() const { return expires_ms - base::kSessionLifetime_ms > created_ms; }
};

struct SessionHashHasher {
  std::size_t operator()(const SessionHash& hash) const noexcept {
    std::size_t value = 0;  // The input is a cryptographic hash, so any of its bytes will do.
    std::memcpy(&value, hash.bytes.data(), sizeof(value));
    return value;
  }
};

class SessionTable {
 public:
  SessionTable(SQLite::Database& db, std::size_t cache_limit);
  void clear_cache();

  [[nodiscard]] std::optional<SessionRow> find(const SessionHash& hash);
  // The next three functions consider only `expires_ms`. They ignore that a session may have to end earlier,
  // because of its own deadline or a maximum lifetime (see LoginPolicyTable).
  //
  // Returns the account's sessions in order of expiry, earliest first.
  [[nodiscard]] std::vector<SessionRow> of_account(AccountId account);
  // Returns the `limit` sessions that expire first.
  [[nodiscard]] std::vector<SessionRow> oldest(std::size_t limit);

  // Returns the cluster time at which the next session expires. The result is cached.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();

  void insert(const SessionRow& row);
  void erase(const SessionRow& row);

 private:
  PreparedStatement find_;
  PreparedStatement of_account_;
  PreparedStatement oldest_;
  PreparedStatement insert_;
  PreparedStatement erase_;
  BoundedCache<SessionHash, SessionRow, SessionHashHasher> by_hash_;
  std::optional<SessionRow> first_;
  bool first_known_ = false;
};

}  // namespace parley::chat
