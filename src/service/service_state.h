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
#include "service/limits/session_job_queue.h"
#include "service/limits/typing_limiter.h"
#include "service/password_pool.h"
#include "service/service.h"
#include "service/sessions/session_cache.h"
#include "service/sessions/session_renewer.h"
#include "service/status_ticker.h"

namespace parley::service {

class Stream;

struct Service::State {
  State(node::ChatNode& chat_node, ServiceOptions service_options);
  // Called when a read snapshot has confirmed a caller's session. Caches the session's account, records the
  // use of the session, and updates `format`.
  void on_session_found(const chat::SessionHash& session, const chat::SessionInfo& info) {
    session_cache.add(session, info.account);
    session_renewer->record_use(session, info);
    observe_format(info.format);
  }
  // Raises `format` to `seen`, if `seen` is newer.
  void observe_format(chat::StateFormat seen) {
    for (auto known = format.load(); known < seen && !format.compare_exchange_weak(known, seen);) {
    }
  }

  node::ChatNode& node;
  const ServiceOptions options;
  PasswordPool password_pool;
  std::shared_ptr<BarrierReads> barrier_reads;
  SessionCache session_cache;
  const std::shared_ptr<SessionRenewer> session_renewer;
  StatusTicker status_ticker;
  EventViewCache event_views;
  RecentCallers recent_callers;
  const std::shared_ptr<ReadThrottle> read_throttle = std::make_shared<ReadThrottle>();
  const std::shared_ptr<SessionJobQueue> mention_jobs = std::make_shared<SessionJobQueue>();
  TypingLimiter typing_limiter;

  std::atomic<std::size_t> calls_in_flight{0};
  std::atomic<std::size_t> request_bytes_in_flight{0};
  std::atomic<std::size_t> bulk_sends{0};  // SendMessages calls in progress
  const std::shared_ptr<ResponseBudget> response_budget =
      std::make_shared<ResponseBudget>(options.max_response_bytes_in_flight);
  // The newest state format that a session lookup or read_unauthenticated() has seen. It can be older than
  // the state's actual format.
  std::atomic<chat::StateFormat> format = chat::StateFormat::v1;
  std::atomic<bool> stopping{false};

  std::mutex streams_mutex;
  // The server streams that have been opened. Entries of destroyed streams are removed when the list reaches
  // `sweep_streams_at_size`.
  std::vector<std::weak_ptr<Stream>> streams;
  std::size_t sweep_streams_at_size = 64;
  std::atomic<std::size_t> open_streams{0};
};

[[nodiscard]] base::Error shutting_down();
[[nodiscard]] base::Error not_bootstrapped();

}  // namespace parley::service
