#include "cli/process/interrupt_handler.h"

#include <poll.h>

#include <array>
#include <csignal>

namespace parley::cli {

void terminate_by_signal(int signal) {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, signal);
  std::signal(signal, SIG_DFL);
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  std::raise(signal);
}

InterruptHandler::InterruptHandler(InterruptOptions options)
    : options_(options), first_signal_(std::make_shared<std::atomic<int>>(0)) {
  thread_ = std::thread([this] {
    std::array<pollfd, 2> fds = {pollfd{.fd = signals_.fd(), .events = POLLIN, .revents = 0},
                                 pollfd{.fd = shutdown_.fd(), .events = POLLIN, .revents = 0}};
    while (fds[1].revents == 0) {
      ::poll(fds.data(), fds.size(), -1);
      handle_pending_signals();
    }
  });
}

InterruptHandler::~InterruptHandler() {
  shutdown_.post([] {});
  thread_.join();
  // Consume the pending signals. Otherwise a pending signal would terminate the process as soon as the
  // signals are unblocked, before the command's outcome is printed.
  handle_pending_signals();
}

void InterruptHandler::set_terminate_on_signal(bool enabled) {
  terminates_on_signal_ = enabled;
  if (const int signal = first_signal_->load(); enabled && signal != 0) {
    terminate_by_signal(signal);
  }
}

void InterruptHandler::handle_pending_signals() {
  while (const auto signal = signals_.take()) {
    if (*signal == SIGWINCH || std::chrono::steady_clock::now() - began_ < options_.ignore_for) {
      continue;
    }
    int none = 0;
    const bool is_first = first_signal_->compare_exchange_strong(none, *signal);
    if (terminates_on_signal_ || (!is_first && options_.second_signal_terminates)) {
      terminate_by_signal(*signal);
    }
    stop_.request_stop();
  }
}

}  // namespace parley::cli
