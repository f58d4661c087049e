#include "chat/tables/logins/sso_table.h"

namespace parley::chat {

std::optional<StoredProvider> SsoTable::provider() {
  return sql_.first<StoredProvider>(
      "SELECT version, issuer, client_id, sealed_client_secret, label, scopes, admission_rule, admin_rule, "
      "skips_invitation, session_hours FROM sso_provider WHERE id = 1");
}

void SsoTable::put_provider(Position version, const SsoProvider& provider) {
  sql_.execute("INSERT OR REPLACE INTO sso_provider VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", version,
               provider.issuer, provider.client_id, SqlBlob{provider.sealed_client_secret}, provider.label,
               provider.scopes, provider.admission_rule, provider.admin_rule, provider.skips_invitation,
               provider.session_hours);
}

void SsoTable::erase_provider() { sql_.execute("DELETE FROM sso_provider WHERE id = 1"); }

AccountId SsoTable::account_of(const std::string& issuer, const std::string& subject) {
  return sql_
      .first<AccountId>("SELECT account FROM sso_identity WHERE issuer = ? AND subject = ?", issuer, subject)
      .value_or(AccountId());
}

std::string SsoTable::subject_of(AccountId account, const std::string& issuer) {
  return sql_
      .first<std::string>("SELECT subject FROM sso_identity WHERE account = ? AND issuer = ?", account,
                          issuer)
      .value_or("");
}

void SsoTable::link(AccountId account, const std::string& issuer, const std::string& subject) {
  sql_.execute("INSERT OR REPLACE INTO sso_identity VALUES (?, ?, ?)", account, issuer, subject);
}

void SsoTable::unlink(AccountId account) {
  sql_.execute("DELETE FROM sso_identity WHERE account = ?", account);
}

}  // namespace parley::chat
