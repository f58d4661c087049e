// Applies SetRateLimits, and enforces the limits on how fast accounts and incoming hooks may send.
#include <variant>

#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// A retraction is exempt, so that a flood of messages can be cleaned up at any speed.
bool counts_against_rate_limit(const Command& command) {
  const auto* const change = std::get_if<ChangeMessage>(&command);
  return change != nullptr ? change->change != MessageChange::retract
                           : std::holds_alternative<SendMessage>(command);
}

}  // namespace

CommandResult CommandExecutor::apply(const SetRateLimits& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const IntegrationSettings before = store_.integration_settings.get();
  const RateLimit bots = command.bots.value_or(before.bots);
  const RateLimit people = command.people.value_or(before.people);
  if (bots != before.bots || people != before.people) {
    store_.integration_settings.set_rate_limits(bots, people);
    append_audit_entry(AuditAction::set_rate_limits, actor_of(command), {});
  }
  return done(actor_of(command));
}

CommandResult CommandExecutor::execute_within_rate_limit(const Command& command, AccountId account,
                                                         const RateLimit& limit) {
  const auto budget = check_rate_limit(BudgetOwner(account.value()),
                                       counts_against_rate_limit(command) ? limit : RateLimit{});
  if (!budget) {
    return refuse(budget.error());
  }
  CommandResult result = execute(command);
  if (budget->has_value() && result.verdict == Verdict::done) {
    store_.send_budgets.put(**budget);
  }
  return result;
}

std::expected<std::optional<SendBudget>, Verdict> CommandExecutor::check_rate_limit(BudgetOwner owner,
                                                                                    const RateLimit& limit) {
  if (limit.per_minute == 0) {
    return std::nullopt;
  }
  const auto budget = store_.send_budgets.after_one_write(owner, limit, now_ms());
  if (!budget) {
    return std::unexpected(Verdict::rate_limited);
  }
  return budget;
}

}  // namespace parley::chat
