// SessionRenewer postpones the expiry of sessions that are in use. The service calls record_use() for
// most reads and writes of a session, and for each heartbeat of its streams. About once per `check_interval`,
// the renewer *checks* a session that is in use: it looks the session up, and proposes a renewal if the
// session was opened or last renewed more than a day ago.
//
// Only a few checks run at once. Thousands of streams can use their sessions within a second, and their
// renewals would otherwise crowd out users' writes. No caller waits for a renewal. If a renewal is skipped or
// fails, a later use of the session makes up for it.
//
// Thread-safe. Checks in progress keep this object alive. Internal to src/service.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>

#include "node/api/chat_node.h"
#include "node/requests/pending_requests.h"
#include "service/sessions/session_cache.h"

namespace parley::service {

class SessionRenewer : public std::enable_shared_from_this<SessionRenewer> {
 public:
  using Clock = std::chrono::steady_clock;

  SessionRenewer(node::ChatNode& node, std::chrono::milliseconds check_interval, std::size_t max_sessions)
      : node_(node), check_interval_(check_interval), max_sessions_(max_sessions) {}

  void record_use(const chat::SessionHash& session);
  // Like the overload above, for a caller that has already read the session's `info`.
  void record_use(const chat::SessionHash& session, const chat::SessionInfo& info);

 private:
  // The maximum number of session checks in progress. A check finds out whether one session needs a renewal.
  // If the check proposes a renewal, it stays in progress until that renewal has completed.
  static constexpr std::size_t kMaxConcurrentChecks = 16;

  // Returns a permit if the session is due for a check and a permit is free. The session is then not due
  // again for one check interval, unless `next_check_times_` fills up and is cleared.
  [[nodiscard]] std::optional<node::Permit> try_begin_check(const chat::SessionHash& session);
  [[nodiscard]] bool claim_check_if_due(const chat::SessionHash& session);
  void renew(const chat::SessionHash& session, const chat::SessionInfo& info, node::Permit permit);

  node::ChatNode& node_;
  const std::chrono::milliseconds check_interval_;
  const std::size_t max_sessions_;
  std::atomic<bool> was_any_renewed_ = false;
  const std::shared_ptr<node::Permits> check_permits_ = std::make_shared<node::Permits>(kMaxConcurrentChecks);
  std::mutex mutex_;
  // For each session, the earliest time at which to check again whether it needs renewal. Guarded by mutex_.
  std::unordered_map<chat::SessionHash, Clock::time_point, SessionHasher> next_check_times_;
};

}  // namespace parley::service
