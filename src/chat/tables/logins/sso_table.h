// SsoTable holds the settings of the single sign-on provider, and the identity to which each account is
// linked. An identity consists of an issuer and a subject. A new provider has a different issuer, so it
// cannot take over the old provider's accounts.
//
// The tables exist from state format 9 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/sqlite/statements.h"
#include "chat/tables/logins/login_views.h"

namespace parley::chat {

class SsoTable {
 public:
  SsoTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v9_logins_and_erasure) {}

  [[nodiscard]] std::optional<StoredProvider> provider();
  void put_provider(Position version, const SsoProvider& provider);
  void erase_provider();

  // Returns none if no account is linked to the identity.
  [[nodiscard]] AccountId account_of(const std::string& issuer, const std::string& subject);
  // Returns an empty string if the account is not linked to this issuer.
  [[nodiscard]] std::string subject_of(AccountId account, const std::string& issuer);
  // Replaces the account's identity. The identity must not belong to another account.
  void link(AccountId account, const std::string& issuer, const std::string& subject);
  void unlink(AccountId account);

 private:
  Statements sql_;
};

}  // namespace parley::chat
