#include "service/limits/read_throttle.h"

#include <algorithm>

namespace parley::service {
namespace {

// Limits the reads that one session may have in the node's read queue at once. Their estimated query times
// may add up to this value.
constexpr std::chrono::nanoseconds kQueryTimeInNode = std::chrono::milliseconds(4);

std::size_t allowed_reads(std::chrono::nanoseconds average_query_time) {
  const auto fitting = kQueryTimeInNode /
                       std::max<std::chrono::nanoseconds>(average_query_time, std::chrono::microseconds(10));
  return std::max<std::size_t>(1, static_cast<std::size_t>(fitting));
}

}  // namespace

ReadThrottle::Permit::~Permit() {
  if (!throttle_) {
    return;
  }
  std::list<Start> dropped;  // Declared first, so that it is destroyed after the lock is released.
  const std::scoped_lock lock(throttle_->mutex_);
  Reads& reads = throttle_->sessions_.at(key_);
  reads.in_node -= 1;
  dropped.swap(reads.waiting);
}

void ReadThrottle::Permit::release(std::optional<std::chrono::nanoseconds> query_time) {
  const auto throttle = std::exchange(throttle_, nullptr);
  std::unique_lock lock(throttle->mutex_);
  Reads& reads = throttle->sessions_.at(key_);
  reads.in_node -= 1;
  if (query_time) {
    reads.average_query_time += (*query_time - reads.average_query_time) / 8;
  }
  throttle->start_waiting(key_, reads, lock);
}

bool ReadThrottle::admit(const Key& key, Start start) {
  std::unique_lock lock(mutex_);
  if (sessions_.size() >= sweep_at_size_) {
    forget_idle_sessions();
  }
  Reads& reads = sessions_[key];
  if (reads.waiting.size() >= kMaxWaitingReads) {
    return false;
  }
  reads.waiting.push_back(std::move(start));
  start_waiting(key, reads, lock);
  return true;
}

// A read can finish inside its own `start` callback. The read then releases its Permit, and Permit::release()
// calls this function again. `is_starting` makes that nested call return at once, so the loop below replaces
// what would be a deep recursion.
void ReadThrottle::start_waiting(const Key& key, Reads& reads, std::unique_lock<std::mutex>& lock) {
  if (std::exchange(reads.is_starting, true)) {
    return;
  }
  while (!reads.waiting.empty() && reads.in_node < allowed_reads(reads.average_query_time)) {
    Start start = std::move(reads.waiting.front());
    reads.waiting.pop_front();
    reads.in_node += 1;
    lock.unlock();
    start(std::make_shared<Permit>(shared_from_this(), key));
    start = nullptr;
    lock.lock();
  }
  reads.is_starting = false;
}

void ReadThrottle::forget_idle_sessions() {
  std::erase_if(sessions_, [](const auto& item) {
    const Reads& reads = item.second;
    return reads.in_node == 0 && reads.waiting.empty() && !reads.is_starting;
  });
  sweep_at_size_ = std::max(kSmallestSweepSize, 2 * sessions_.size());
}

}  // namespace parley::service
