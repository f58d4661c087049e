// ProfileTable holds each account's display name and "about" text.
//
// The table exists from state format 2 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <string>
#include <vector>

#include "chat/model/types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct ProfileRow {
  std::string display_name;
  std::string key;  // The normalized display name, for searching.
  std::string about;
  bool operator==(const ProfileRow&) const = default;
};

class ProfileTable {
 public:
  ProfileTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v2_rooms), accounts_(db, format, StateFormat::v1) {}

  // Returns an empty row if the account has no profile.
  [[nodiscard]] ProfileRow find(AccountId account);
  void put(AccountId account, const ProfileRow& row);
  void erase(AccountId account);
  // Returns, in id order, the accounts that are not deleted and whose name or display name contains `key`.
  // Punctuation in account names is ignored.
  [[nodiscard]] std::vector<AccountId> matching(const std::string& key, AccountId after, std::size_t limit);

 private:
  Statements sql_;
  Statements accounts_;
};

}  // namespace parley::chat
