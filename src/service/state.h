// What the calls of one Service share. Private to service. Owned by: Service, and every call until it is
// answered. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <vector>

#include "node/chat_node.h"
#include "service/answer.h"
#include "service/barrier_reads.h"
#include "service/event_views.h"
#include "service/password_pool.h"
#include "service/read_throttle.h"
#include "service/recent_callers.h"
#include "service/service.h"
#include "service/session_cache.h"
#include "service/session_use.h"
#include "service/status_ticker.h"

namespace parley::service {

class Stream;

struct Service::State {
  State(node::ChatNode& the_node, ServiceOptions the_options);
  // A snapshot knows this session, which somebody uses.
  void knows(const chat::SessionHash& session, const chat::SessionInfo& info) {
    sessions.add(session, info.account);
    use->used(session, info);
    has_seen(info.format);
  }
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
  const std::shared_ptr<AnswerBudget> answers =
      std::make_shared<AnswerBudget>(options.max_answer_bytes_in_flight);
  std::atomic<chat::StateFormat> format = chat::StateFormat::first;  // the newest of any snapshot
  std::atomic<bool> stopping{false};

  std::mutex streams_mutex;
  std::vector<std::weak_ptr<Stream>> streams;  // some may be gone; swept when it has doubled
  std::size_t streams_swept_at = 64;
  std::atomic<std::size_t> open_streams{0};
};

[[nodiscard]] base::Error shutting_down();
[[nodiscard]] base::Error not_founded();

}  // namespace parley::service
