// InterruptHandler catches SIGINT, SIGTERM and SIGHUP while a call runs, and turns them into a stop request.
// An interrupted write can then still report its outcome and the request id for a retry.
//
// The constructor blocks these signals on the calling thread, and the handler waits for them on a separate
// thread. Create the handler before other threads start, so that those threads inherit the signal mask and
// block the signals too.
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
void terminate_by_signal(int signal);

struct InterruptOptions {
  // If true, a second signal terminates the process at once. If false, it only requests a stop, like the
  // first signal. InterruptHandler::set_terminate_on_signal() takes precedence over this option.
  bool second_signal_terminates = true;
  // Signals are ignored for this long after construction. Such an early signal was probably meant for the
  // program's previous operation. For example, the second of two quick Ctrl-C presses should not interrupt
  // the clean-up that the first press has started.
  std::chrono::milliseconds ignore_for{0};
};

class InterruptHandler {
 public:
  // Holds the number of the first signal received, or zero. Stays valid after the handler is destroyed.
  using SharedSignal = std::shared_ptr<const std::atomic<int>>;

  explicit InterruptHandler(InterruptOptions options = {});
  ~InterruptHandler();
  InterruptHandler(const InterruptHandler&) = delete;
  InterruptHandler& operator=(const InterruptHandler&) = delete;

  // The first signal requests a stop on this token.
  [[nodiscard]] std::stop_token stop_token() const { return stop_.get_token(); }
  [[nodiscard]] SharedSignal first_signal() const { return first_signal_; }
  // While this mode is enabled, any signal terminates the process at once. Use the mode when the program need
  // not report an outcome, such as the result of a write, before it exits. Enabling the mode also terminates
  // the process if a signal was received earlier.
  void set_terminate_on_signal(bool enabled);

 private:
  void handle_pending_signals();

  const InterruptOptions options_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  SignalFd signals_;
  Mailbox shutdown_;
  std::stop_source stop_;
  std::shared_ptr<std::atomic<int>> first_signal_;
  std::atomic<bool> terminates_on_signal_ = false;
  std::thread thread_;
};

}  // namespace parley::cli
