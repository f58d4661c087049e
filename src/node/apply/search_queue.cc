#include "node/apply/search_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::node {

std::optional<PendingSearch> SearchQueue::push(PendingSearch search) {
  const std::scoped_lock lock(mutex_);
  if (is_closed_) {
    return search;
  }
  auto own = std::ranges::find(sessions_, search.session,
                               [](const SessionSearches& searches) { return searches.front().session; });
  if (own == sessions_.end()) {
    own = sessions_.emplace(sessions_.end());
  }
  own->push_back(std::move(search));
  changed_.notify_one();
  if (size_ < capacity_) {
    ++size_;
    return std::nullopt;
  }
  // In a tie, reject the new search instead of one that has already been waiting.
  const auto longest = std::ranges::max_element(sessions_, {}, &SessionSearches::size);
  const auto losing = longest->size() > own->size() ? longest : own;
  PendingSearch rejected = std::move(losing->back());
  losing->pop_back();
  if (losing->empty()) {
    sessions_.erase(losing);
  }
  return rejected;
}

std::optional<PendingSearch> SearchQueue::pop_until(std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, deadline, [this] { return is_closed_ || !sessions_.empty(); });
  if (sessions_.empty()) {
    return std::nullopt;
  }
  SessionSearches searches = std::move(sessions_.front());
  sessions_.pop_front();
  PendingSearch next = std::move(searches.front());
  searches.pop_front();
  --size_;
  if (!searches.empty()) {
    sessions_.push_back(std::move(searches));
  }
  return next;
}

std::vector<PendingSearch> SearchQueue::close() {
  const std::scoped_lock lock(mutex_);
  is_closed_ = true;
  changed_.notify_all();
  std::vector<PendingSearch> waiting;
  for (SessionSearches& searches : std::exchange(sessions_, {})) {
    std::ranges::move(searches, std::back_inserter(waiting));
  }
  size_ = 0;
  return waiting;
}

}  // namespace parley::node
