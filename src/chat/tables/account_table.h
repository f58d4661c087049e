// AccountTable stores the accounts, and the progress of the clean-up after each deleted account. A deleted
// account keeps its row, so that other users' conversations can still show its name, but a new account may
// take that name. Erasure replaces the name with "erased-ID". Private to chat, and used only on the thread
// that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

struct AccountRow {
  AccountId id;
  std::string name;
  bool alive = false;  // False if the account was deleted.
  std::int64_t created_at_unix_ms = 0;
  PasswordVersion password_version;
};

// The progress of the clean-up after a deleted account. The clean-up goes through the account's direct
// conversations twice. The first pass notifies the other account (the "peer") in each conversation. The
// second pass erases messages.
struct AccountDeletion {
  AccountId account;
  bool has_notified_all = false;  // Whether the pass that sends AccountDeleted events has finished.
  AccountId after_peer;           // The last peer that the current pass has finished.
};

class AccountTable {
 public:
  AccountTable(SQLite::Database& db, std::size_t cache_limit);
  void clear_cache();

  [[nodiscard]] std::optional<AccountRow> find(AccountId id);
  [[nodiscard]] std::optional<AccountRow> find_alive(const std::string& name);
  [[nodiscard]] std::string password_hash(AccountId id);

  void insert(const AccountRow& row, const std::string& password_hash);
  void set_password(AccountId id, PasswordVersion version, const std::string& password_hash);
  void rename(const AccountRow& account, const std::string& name);
  void mark_deleted(AccountId id);

  void put_deletion(const AccountDeletion& deletion);
  void erase_deletion(AccountId id);
  // Returns the unfinished clean-up with the lowest account id.
  [[nodiscard]] std::optional<AccountDeletion> next_deletion();
  // Whether the clean-up after any deleted account is unfinished. The result is cached.
  [[nodiscard]] bool has_deletions();

  // Returns up to `limit` accounts that are not deleted, in name order. Each name is >= `from` and > `after`.
  [[nodiscard]] std::vector<AccountRow> list_by_name(const std::string& from, const std::string& after,
                                                     std::size_t limit);
  // Returns the lowest account id above `after`, or nullopt if there is none. Deleted accounts are included.
  [[nodiscard]] std::optional<AccountId> next_id(AccountId after);

 private:
  PreparedStatement find_;
  PreparedStatement find_name_;
  PreparedStatement find_hash_;
  PreparedStatement insert_;
  PreparedStatement set_password_;
  PreparedStatement rename_;
  PreparedStatement mark_deleted_;
  PreparedStatement put_deletion_;
  PreparedStatement erase_deletion_;
  PreparedStatement next_deletion_;
  PreparedStatement list_by_name_;
  PreparedStatement next_id_;
  BoundedCache<AccountId, AccountRow> by_id_;
  BoundedCache<std::string, AccountId> by_name_;
  std::optional<bool> has_deletions_;
};

}  // namespace parley::chat
