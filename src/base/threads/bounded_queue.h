// BoundedQueue is a named queue with a fixed capacity, for passing items between threads. When the queue is
// full, a producer either fails at once (P6) or waits, depending on the method that it calls.
//
// Any thread may push. With a single consumer, only that thread may call pop_all() and pop_all_until().
// Multiple consumers call pop_some().
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <span>
#include <string>
#include <utility>

#include "base/threads/parker.h"

namespace parley::base {

enum class Consumers : std::uint8_t { single, multiple };

template <class T, Consumers ConsumerMode = Consumers::single>
class BoundedQueue {
 public:
  BoundedQueue(std::string name, std::size_t capacity_items)
      : name_(std::move(name)), capacity_items_(capacity_items) {}
  BoundedQueue(const BoundedQueue&) = delete;
  BoundedQueue& operator=(const BoundedQueue&) = delete;

  [[nodiscard]] const std::string& name() const { return name_; }

  // Returns false, and leaves `item` unchanged, if the queue is full or closed.
  [[nodiscard]] bool try_push(T&& item) {
    bool was_empty = false;
    {
      const std::scoped_lock lock(mutex_);
      if (closed_ || items_.size() >= capacity_items_) {
        return false;
      }
      was_empty = items_.empty();
      items_.push_back(std::move(item));
    }
    wake_consumer(was_empty);
    return true;
  }

  // Moves as many of `items` into the queue as fit, starting with the first, and returns their number. Unlike
  // a series of try_push() calls, this wakes a consumer only once, after the last item that fits.
  [[nodiscard]] std::size_t try_push_some(std::span<T> items) {
    bool was_empty = false;
    std::size_t count = 0;
    {
      const std::scoped_lock lock(mutex_);
      was_empty = items_.empty();
      for (; !closed_ && count < items.size() && items_.size() < capacity_items_; ++count) {
        items_.push_back(std::move(items[count]));
      }
    }
    if (count > 0) {
      wake_consumer(was_empty);
    }
    return count;
  }

  // Waits until the queue has space for `item`. Returns false if the queue is closed.
  [[nodiscard]] bool push_blocking(T&& item) {
    bool was_empty = false;
    {
      std::unique_lock lock(mutex_);
      not_full_.wait(lock, [this] { return closed_ || items_.size() < capacity_items_; });
      if (closed_) {
        return false;
      }
      was_empty = items_.empty();
      items_.push_back(std::move(item));
    }
    wake_consumer(was_empty);
    return true;
  }

  // Waits until the queue has an item, but not beyond `deadline`. Then removes and returns all items. The
  // result is empty only if the deadline has passed, or if the queue is closed and drained.
  [[nodiscard]] std::deque<T> pop_all_until(std::chrono::steady_clock::time_point deadline)
    requires(ConsumerMode == Consumers::single)
  {
    while (true) {
      {
        std::deque<T> taken;
        const std::scoped_lock lock(mutex_);
        const bool must_return = closed_ || std::chrono::steady_clock::now() >= deadline;
        if (!items_.empty() || must_return) {
          taken.swap(items_);
          if (taken.size() >= capacity_items_) {
            not_full_.notify_all();
          }
          return taken;
        }
      }
      consumer_parker_.wait_until(deadline);
    }
  }

  // Like pop_all_until(), but without a deadline. The result is empty only if the queue is closed and
  // drained.
  [[nodiscard]] std::deque<T> pop_all()
    requires(ConsumerMode == Consumers::single)
  {
    return pop_all_until(std::chrono::steady_clock::time_point::max());
  }

  // Waits until the queue has an item, then removes and returns up to `max_items` items. The result is empty
  // only if the queue is closed and drained.
  [[nodiscard]] std::deque<T> pop_some(std::size_t max_items)
    requires(ConsumerMode == Consumers::multiple)
  {
    std::deque<T> taken;
    bool has_more = false;
    {
      std::unique_lock lock(mutex_);
      not_empty_.wait(lock, [this] { return closed_ || !items_.empty(); });
      while (taken.size() < max_items && !items_.empty()) {
        taken.push_back(std::move(items_.front()));
        items_.pop_front();
      }
      has_more = !items_.empty();
    }
    if (has_more) {
      // try_push_some() wakes only one consumer for many items, so wake another one for the remaining items.
      not_empty_.notify_one();
    }
    not_full_.notify_all();
    return taken;
  }

  // Makes all later pushes fail. Consumers can still pop the items that are already queued.
  void close() {
    {
      const std::scoped_lock lock(mutex_);
      closed_ = true;
    }
    consumer_parker_.wake();
    not_empty_.notify_all();
    not_full_.notify_all();
  }

  [[nodiscard]] std::size_t size() const {
    const std::scoped_lock lock(mutex_);
    return items_.size();
  }

 private:
  // With Consumers::single, the consumer takes all items at once, and sleeps only after it has found the
  // queue empty. So only a push into an empty queue has to wake that consumer.
  void wake_consumer(bool was_empty) {
    if constexpr (ConsumerMode == Consumers::multiple) {
      not_empty_.notify_one();
    } else if (was_empty) {
      consumer_parker_.wake();
    }
  }

  const std::string name_;
  const std::size_t capacity_items_;
  mutable std::mutex mutex_;
  Parker consumer_parker_;
  std::condition_variable not_empty_;  // Used only with multiple consumers.
  std::condition_variable not_full_;
  std::deque<T> items_;
  bool closed_ = false;
};

}  // namespace parley::base
