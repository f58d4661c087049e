// CancellationPoller turns a function that reports a cancellation into a stop token. Use it for long work
// that accepts a stop token, but cannot call such a function itself.
//
// The constructor calls `is_cancelled` once. After that, the poller's own thread calls the function once per
// interval, until the poller's token is stopped (see token()) or the poller is destroyed.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <thread>
#include <utility>

#include "base/threads/interruptible_sleep.h"

namespace parley::base {

class CancellationPoller {
 public:
  CancellationPoller(const std::stop_token& stop, std::function<bool()> is_cancelled,
                     std::chrono::milliseconds interval)
      : forward_stop_(stop, [this] { source_.request_stop(); }) {
    if (is_cancelled()) {
      source_.request_stop();
      return;
    }
    thread_ = std::jthread(
        [this, is_cancelled = std::move(is_cancelled), interval](const std::stop_token& destruction) {
          while (!source_.stop_requested() && sleep_unless_stopped(interval, destruction)) {
            if (is_cancelled()) {
              source_.request_stop();
            }
          }
        });
  }

  // Returns a token that is stopped once `stop` is stopped or `is_cancelled` has returned true.
  [[nodiscard]] std::stop_token token() const { return source_.get_token(); }

 private:
  std::stop_source source_;
  const std::stop_callback<std::function<void()>> forward_stop_;
  std::jthread thread_;  // Declared last, so that the thread ends before `source_` is destroyed.
};

}  // namespace parley::base
