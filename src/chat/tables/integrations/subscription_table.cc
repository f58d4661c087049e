#include "chat/tables/integrations/subscription_table.h"

namespace parley::chat {

std::optional<PushSubscription> SubscriptionTable::find(SubscriptionId id) {
  return sql_.first<PushSubscription>("SELECT * FROM subscription WHERE id = ?", id);
}

std::optional<PushSubscription> SubscriptionTable::of_session(const SessionHash& session) {
  return sql_.first<PushSubscription>("SELECT * FROM subscription WHERE session = ?",
                                      to_sql_blob(session.bytes));
}

SubscriptionId SubscriptionTable::with_endpoint(const std::string& endpoint) {
  return sql_.first<SubscriptionId>("SELECT id FROM subscription WHERE endpoint = ?", endpoint)
      .value_or(SubscriptionId());
}

std::vector<PushSubscription> SubscriptionTable::of_account(AccountId account) {
  return sql_.all<PushSubscription>("SELECT * FROM subscription WHERE account = ? ORDER BY id", account);
}

std::size_t SubscriptionTable::count() {
  return sql_.first<std::size_t>("SELECT count(*) FROM subscription").value_or(0);
}

void SubscriptionTable::put(const PushSubscription& subscription) {
  const PushTarget& target = subscription.target;
  sql_.execute("INSERT OR REPLACE INTO subscription VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
               subscription.id, subscription.version, subscription.account,
               to_sql_blob(subscription.session.bytes), target.endpoint, SqlBlob{target.public_key},
               SqlBlob{target.auth_secret}, target.server_key, target.app_url, target.time_zone,
               target.hides_text);
}

void SubscriptionTable::erase(SubscriptionId id) {
  sql_.execute("DELETE FROM subscription WHERE id = ?", id);
}

}  // namespace parley::chat
