#include "chat/tables/integrations/send_budget_table.h"

#include <algorithm>

namespace parley::chat {
namespace {

constexpr std::int64_t kCreditPerWrite = 60'000;

}  // namespace

std::optional<SendBudget> SendBudgetTable::after_one_write(BudgetOwner owner, const RateLimit& limit,
                                                           std::int64_t now_ms) {
  const std::int64_t capacity = limit.burst * kCreditPerWrite;
  std::int64_t credit = capacity;  // An owner without a row has a full bucket.
  if (const auto stored = sql_.first<SendBudget>("SELECT * FROM send_budget WHERE subject = ?", owner)) {
    // Cap the elapsed time, so that the multiplication below cannot overflow. The cap does not change the
    // result: even the lowest rate adds one credit per millisecond, so the bucket is always full after
    // `capacity` milliseconds.
    const std::int64_t elapsed_ms = std::min(now_ms - stored->at_ms, capacity);
    credit = std::min(capacity, stored->credit + elapsed_ms * limit.per_minute);
  }
  if (credit < kCreditPerWrite) {
    return std::nullopt;
  }
  return SendBudget{.owner = owner, .credit = credit - kCreditPerWrite, .at_ms = now_ms};
}

void SendBudgetTable::put(const SendBudget& budget) {
  sql_.execute("INSERT OR REPLACE INTO send_budget VALUES (?, ?, ?)", budget.owner, budget.credit,
               budget.at_ms);
}

void SendBudgetTable::erase(BudgetOwner owner) {
  sql_.execute("DELETE FROM send_budget WHERE subject = ?", owner);
}

}  // namespace parley::chat
