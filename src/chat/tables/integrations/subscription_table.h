// SubscriptionTable holds the push subscriptions. A session has at most one subscription, and no two
// subscriptions have the same endpoint.
//
// The table exists from state format 7 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/integration_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

class SubscriptionTable {
 public:
  SubscriptionTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v7_integrations) {}

  [[nodiscard]] std::optional<PushSubscription> find(SubscriptionId id);
  [[nodiscard]] std::optional<PushSubscription> of_session(const SessionHash& session);
  // Returns none if no subscription has this endpoint.
  [[nodiscard]] SubscriptionId with_endpoint(const std::string& endpoint);
  // Returns the account's subscriptions, oldest first.
  [[nodiscard]] std::vector<PushSubscription> of_account(AccountId account);
  [[nodiscard]] std::size_t count();

  // Replaces any subscription with the same id. No other subscription may have the same session or endpoint.
  void put(const PushSubscription& subscription);
  void erase(SubscriptionId id);

 private:
  Statements sql_;
};

}  // namespace parley::chat
