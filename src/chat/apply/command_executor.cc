#include "chat/apply/command_executor.h"

#include <algorithm>

#include "base/limits.h"

namespace parley::chat {

CommandResult Turn::run(const Command& command) {
  origin_ = origin(command);
  const RequestKey* key = request_key(command);
  CommandResult result = key != nullptr ? with_request(*key, command) : decide(command);
  result.server_time_unix_ms = server_time_unix_ms(store_.row);
  return result;
}

CommandResult Turn::with_request(const RequestKey& key, const Command& command) {
  if (const auto stored = store_.results.find(key.id, owner_of(command))) {
    if (stored->digest != key.content_digest) {
      return refuse(Verdict::request_id_reused);
    }
    return rebuild(command, *stored, store_.accounts);
  }
  if (const Verdict window = check_window(key.id); window != Verdict::done) {
    return refuse(window);
  }
  if (const Authority* who = authority(command); who != nullptr && !is_authorized(*who)) {
    return refuse(Verdict::session_ended);
  }
  CommandResult result = decide(command);
  if (is_final(result.verdict)) {
    remember(key, command, result);
  }
  return result;
}

CommandResult Turn::decide(const Command& command) {
  return std::visit([this](const auto& c) { return apply(c); }, command);
}

// Checks that the request id is in the window of acceptable ids. The id must be higher than every id whose
// stored result was deleted ("forgotten"), and must not be too far in the future.
//
// The upper bound also follows the highest forgotten id. Suppose that a leader's clock was a year ahead, and
// that ids from that time were used and forgotten. New ids must be higher than those, so they must be
// accepted even after the clocks are corrected.
Verdict Turn::check_window(const base::RequestId& id) const {
  const StateRow& row = store_.row;
  if (id <= row.forgotten) {
    return Verdict::request_id_forgotten;
  }
  const std::int64_t latest_ms = std::max(row.stamp.wall_unix_ms, row.forgotten.unix_ms());
  return id.unix_ms() > latest_ms + base::kMaxRequestIdAhead_ms ? Verdict::request_id_ahead : Verdict::done;
}

bool Turn::is_authorized(const Authority& authority) {
  const auto session = store_.sessions.find(authority.session);
  return session && session->account == authority.account && session->expires_ms > now_ms();
}

CommandResult Turn::refuse(Verdict verdict) const {
  CommandResult result;
  result.verdict = verdict;
  result.position = position_;
  return result;
}

CommandResult Turn::done(AccountId account) const {
  CommandResult result;
  result.position = position_;
  result.account = account;
  return result;
}

void Turn::remember(const RequestKey& key, const Command& command, const CommandResult& result) {
  store_.results.insert(key.id, {.owner = owner_of(command),
                                 .position = position_,
                                 .cluster_time_ms = now_ms(),
                                 .digest = key.content_digest,
                                 .verdict = result.verdict,
                                 .session = mark_of(command),
                                 .details = details_of(command, result)});
  ++store_.row.results;
  forget_beyond_limit();
}

// Sweep commands normally delete old results, but they give priority to clients' writes. This function
// enforces the limit even on a cluster that is always busy.
void Turn::forget_beyond_limit() {
  if (store_.row.results <= limits_.max_results) {
    return;
  }
  const auto beyond = static_cast<std::size_t>(store_.row.results - limits_.max_results);
  for (const auto& key : store_.results.lowest(std::min(beyond, limits_.forget_at_once))) {
    forget(key);
  }
}

void Turn::forget(const ResultTable::Key& key) {
  store_.results.erase(key);
  --store_.row.results;
  store_.row.forgotten = std::max(store_.row.forgotten, key.id);
}

}  // namespace parley::chat
