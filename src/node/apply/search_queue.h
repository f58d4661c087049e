// SearchQueue holds the searches that wait for the search thread. One search can take seconds, so the queue
// keeps a session that sends many searches from holding up the other sessions:
// - The sessions take turns, with one search each. The searches of one session run in order.
// - When the queue is full, the session with the most waiting searches loses its newest one.
//
// Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <list>
#include <mutex>
#include <optional>
#include <vector>

#include "node/api/chat_node.h"

namespace parley::node {

class SearchQueue {
 public:
  explicit SearchQueue(std::size_t capacity) : capacity_(capacity) {}

  // Adds `search`. If the queue is full or closed, returns the search that the caller must reject. That is
  // either `search` itself, or another session's search that had to make way for it.
  [[nodiscard]] std::optional<PendingSearch> push(PendingSearch search);
  // Waits for the next search, and removes it from the queue. Returns nullopt if `deadline` passes first, or
  // if the queue is closed.
  [[nodiscard]] std::optional<PendingSearch> pop_until(std::chrono::steady_clock::time_point deadline);
  // Makes all later pushes fail. Removes and returns the searches that are still waiting.
  [[nodiscard]] std::vector<PendingSearch> close();

 private:
  // The waiting searches of one session, oldest first. Never empty.
  using SessionSearches = std::list<PendingSearch>;

  const std::size_t capacity_;
  std::mutex mutex_;  // Guards all fields below.
  std::condition_variable changed_;
  std::list<SessionSearches> sessions_;  // In the order of their turns.
  std::size_t size_ = 0;                 // The number of searches in `sessions_`.
  bool is_closed_ = false;
};

}  // namespace parley::node
