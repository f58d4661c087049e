#include "chat/apply/command_executor.h"

#include <variant>

namespace parley::chat {

CommandResult CommandExecutor::run(const Command& command) {
  origin_ = origin(command);
  const RequestKey* key = request_key(command);
  CommandResult result = key != nullptr ? execute_once(*key, command) : execute(command);
  result.server_time_unix_ms = server_time_unix_ms(store_.state_row);
  return result;
}

CommandResult CommandExecutor::execute_as(const Principal& principal, const Command& command) {
  if (has_session(principal)) {
    return execute_within_rate_limit(command, principal.account, store_.integration_settings.get().people);
  }
  if (store_.bot_with_token(principal.session) != principal.account) {
    return refuse(Verdict::session_ended);
  }
  if (const Verdict verdict = check_bot_may_run(principal.account, command); verdict != Verdict::done) {
    return refuse(verdict);
  }
  return execute_within_rate_limit(command, principal.account, store_.integration_settings.get().bots);
}

CommandResult CommandExecutor::execute(const Command& command) {
  return std::visit([this](const auto& c) { return apply(c); }, command);
}

bool CommandExecutor::is_authorized(const Principal& principal) {
  return has_session(principal) || store_.bot_with_token(principal.session) == principal.account;
}

bool CommandExecutor::has_session(const Principal& principal) {
  const auto session = store_.sessions.find(principal.session);
  return session && session->account == principal.account && session->expires_ms > now_ms();
}

CommandResult CommandExecutor::refuse(Verdict verdict) const {
  CommandResult result;
  result.verdict = verdict;
  result.position = position_;
  return result;
}

CommandResult CommandExecutor::done(AccountId account) const {
  CommandResult result;
  result.position = position_;
  result.account = account;
  return result;
}

}  // namespace parley::chat
