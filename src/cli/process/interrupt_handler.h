// InterruptHandler catches SIGINT, SIGTERM and SIGHUP while a call runs, and turns them into a stop request.
// An interrupted write can then still report its outcome and the request id for a retry.
//
// The handler waits for signals on its own thread. Create it before other threads start, so that they inherit
// the blocked signal mask.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <stop_token>
#include <thread>

#include "cli/process/mailbox.h"
#include "cli/process/signal_fd.h"

namespace parley::cli {

// Terminates the process by the default action of `signal`, even if the signal is blocked or handled.
void die_of(int signal);

struct SignalRules {
  // If true, a second signal terminates the process at once. If false, every signal only requests a stop.
  bool again_ends = true;
  // Signals are ignored for this long after construction. Such a signal was meant for the previous step, like
  // the second of two quick Ctrl-C presses.
  std::chrono::milliseconds deaf_for{0};
};

class Interruption {
 public:
  // Holds the number of the first signal received, or zero. Stays valid after the handler is destroyed.
  using Signal = std::shared_ptr<const std::atomic<int>>;

  explicit Interruption(SignalRules rules = {});
  ~Interruption();
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;

  // The first signal requests a stop on this token.
  [[nodiscard]] std::stop_token stop_token() const { return stop_.get_token(); }
  [[nodiscard]] Signal signal() const { return signal_; }
  // While enabled, any signal terminates the process at once. Use this when there is no outcome to report.
  // Enabling it also terminates the process if a signal was received earlier.
  void ends_at_once(bool ends);

 private:
  void take_all();

  const SignalRules rules_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  Signals signals_;
  Mailbox end_;
  std::stop_source stop_;
  std::shared_ptr<std::atomic<int>> signal_;
  std::atomic<bool> ends_at_once_ = false;
  std::thread thread_;
};

}  // namespace parley::cli
