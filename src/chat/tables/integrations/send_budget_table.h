// SendBudgetTable enforces the rate limits. It holds a token bucket, called a send budget, for each account
// and each incoming hook that has sent something while a rate limit applied to it. The buckets are replicated
// and refill in cluster time, so a limit holds across all nodes and across changes of leader.
//
// The table exists from state format 7 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstdint>
#include <optional>

#include "chat/model/integration_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// The id of the account or incoming hook that a send budget belongs to. An id is the log position that
// created the account or the hook, so an account and a hook never have the same id.
using BudgetOwner = base::StrongId<struct BudgetOwnerTag>;

struct SendBudget {
  BudgetOwner owner;
  // The number of credits in the token bucket at the time `at_ms`. The bucket refills at a rate of
  // RateLimit::per_minute writes per minute. One write costs 60,000 credits, and a minute has 60,000
  // milliseconds. The bucket thus gains exactly `per_minute` credits in each millisecond, so no rounding is
  // needed.
  std::int64_t credit = 0;
  std::int64_t at_ms = 0;
};

class SendBudgetTable {
 public:
  SendBudgetTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v7_integrations) {}

  // Returns what the owner's budget would be after one more write at the cluster time `now_ms`, or nullopt if
  // that write would exceed the limit. Changes nothing: pass the result to put() once the write has
  // succeeded. `limit.per_minute` must not be 0.
  [[nodiscard]] std::optional<SendBudget> after_one_write(BudgetOwner owner, const RateLimit& limit,
                                                          std::int64_t now_ms);
  void put(const SendBudget& budget);
  void erase(BudgetOwner owner);

 private:
  Statements sql_;
};

}  // namespace parley::chat
