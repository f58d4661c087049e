// Service::State holds everything that the calls and streams of one Service share. Each call and stream keeps
// it alive, so it can outlive the Service. Thread-safe. Internal to src/service.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <vector>

#include "node/api/chat_node.h"
#include "service/encoding/event_view_cache.h"
#include "service/limits/barrier_reads.h"
#include "service/limits/read_throttle.h"
#include "service/limits/recent_callers.h"
#include "service/limits/response_budget.h"
#include "service/password_pool.h"
#include "service/service.h"
#include "service/sessions/session_cache.h"
#include "service/sessions/session_renewer.h"
#include "service/status_ticker.h"

namespace parley::service {

class Stream;

struct Service::State {
  State(node::ChatNode& the_node, ServiceOptions the_options);
  // Called when a read snapshot has confirmed a caller's session. Caches the session's account, records the
  // use of the session, and updates `format`.
  void knows(const chat::SessionHash& session, const chat::SessionInfo& info) {
    sessions.add(session, info.account);
    use->used(session, info);
    has_seen(info.format);
  }
  // Raises `format` to `seen`, if `seen` is newer.
  void has_seen(chat::StateFormat seen) {
    for (auto known = format.load(); known < seen && !format.compare_exchange_weak(known, seen);) {
    }
  }

  node::ChatNode& node;
  const ServiceOptions options;
  PasswordPool passwords;
  std::shared_ptr<BarrierReads> barrier;
  SessionCache sessions;
  const std::shared_ptr<SessionUse> use;
  StatusTicker ticker;
  EventViews event_views;
  RecentCallers recent_callers;
  const std::shared_ptr<ReadThrottle> read_throttle = std::make_shared<ReadThrottle>();

  std::atomic<std::size_t> calls_in_flight{0};
  std::atomic<std::size_t> request_bytes_in_flight{0};
  std::atomic<std::size_t> bulk_sends{0};  // SendMessages calls in progress
  const std::shared_ptr<AnswerBudget> answers =
      std::make_shared<AnswerBudget>(options.max_answer_bytes_in_flight);
  // The newest state format that any read snapshot has shown.
  std::atomic<chat::StateFormat> format = chat::StateFormat::first;
  std::atomic<bool> stopping{false};

  std::mutex streams_mutex;
  std::vector<std::weak_ptr<Stream>> streams;  // Expired entries are removed whenever the list has doubled.
  std::size_t streams_swept_at = 64;
  std::atomic<std::size_t> open_streams{0};
};

[[nodiscard]] base::Error shutting_down();
[[nodiscard]] base::Error not_founded();

}  // namespace parley::service
