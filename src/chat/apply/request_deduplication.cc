// The methods of CommandExecutor that keep a retried request from taking effect twice. A request's final
// result is stored under its request id, and a retry receives that stored result. Old results are eventually
// deleted. A request whose result may have been deleted is refused, because it may already have taken effect.
#include <algorithm>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::execute_once(const RequestKey& key, const Command& command) {
  if (const auto stored = store_.results.find(key.id, result_owner_of(command))) {
    if (stored->digest != key.content_digest) {
      return refuse(Verdict::request_id_reused);
    }
    return rebuild_result(command, *stored, store_.accounts);
  }
  if (const Verdict window = check_request_id_window(key.id); window != Verdict::done) {
    return refuse(window);
  }
  const Principal* const principal = principal_of(command);
  CommandResult result = principal != nullptr ? execute_as(*principal, command) : execute(command);
  if (is_final(result.verdict)) {
    store_result(key, command, result);
  }
  return result;
}

// Checks that the request id is in the window of acceptable ids. A request id begins with the time of its
// creation, so ids are ordered by time. The id must be higher than every id whose stored result was deleted
// ("forgotten"), and its time must not be too far in the future.
//
// The upper bound is counted from the wall time or from the time in the highest forgotten id, whichever is
// later. Suppose that a leader's clock was a year ahead, and that ids from that time were used and forgotten.
// Every new id must be higher than the forgotten ids. So ids that are a year ahead must still be accepted
// after the clocks are corrected.
Verdict CommandExecutor::check_request_id_window(const base::RequestId& id) const {
  const StateRow& row = store_.state_row;
  if (id <= row.highest_forgotten_id) {
    return Verdict::request_id_forgotten;
  }
  const std::int64_t latest_ms = std::max(row.timestamp.wall_unix_ms, row.highest_forgotten_id.unix_ms());
  return id.unix_ms() > latest_ms + base::kMaxRequestIdAhead_ms ? Verdict::request_id_ahead : Verdict::done;
}

void CommandExecutor::store_result(const RequestKey& key, const Command& command,
                                   const CommandResult& result) {
  store_.results.insert(key.id, {.owner = result_owner_of(command),
                                 .position = position_,
                                 .cluster_time_ms = now_ms(),
                                 .digest = key.content_digest,
                                 .verdict = result.verdict,
                                 .session = session_prefix_of(command),
                                 .details = encode_result_details(command, result)});
  ++store_.state_row.result_count;
  forget_excess_results();
}

// If there are more than `max_results` stored results, deletes a bounded number of those with the lowest
// request ids. Sweep commands normally delete old results before there are that many. But the leader proposes
// few Sweeps while clients are writing, so without this function a busy cluster would exceed `max_results`.
void CommandExecutor::forget_excess_results() {
  if (store_.state_row.result_count <= limits_.max_results) {
    return;
  }
  const auto excess = static_cast<std::size_t>(store_.state_row.result_count - limits_.max_results);
  for (const auto& key : store_.results.lowest(std::min(excess, limits_.max_results_forgotten_at_once))) {
    forget_result(key);
  }
}

void CommandExecutor::forget_result(const StoredResultTable::Key& key) {
  store_.results.erase(key);
  --store_.state_row.result_count;
  store_.state_row.highest_forgotten_id = std::max(store_.state_row.highest_forgotten_id, key.id);
}

}  // namespace parley::chat
