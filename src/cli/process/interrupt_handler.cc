#include "cli/process/interrupt_handler.h"

#include <poll.h>

#include <array>
#include <csignal>

namespace parley::cli {

void die_of(int signal) {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, signal);
  std::signal(signal, SIG_DFL);
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  std::raise(signal);
}

Interruption::Interruption(SignalRules rules)
    : rules_(rules), signal_(std::make_shared<std::atomic<int>>(0)) {
  thread_ = std::thread([this] {
    std::array<pollfd, 2> files = {pollfd{.fd = signals_.file(), .events = POLLIN, .revents = 0},
                                   pollfd{.fd = end_.file(), .events = POLLIN, .revents = 0}};
    while (files[1].revents == 0) {
      ::poll(files.data(), files.size(), -1);
      take_all();
    }
  });
}

Interruption::~Interruption() {
  end_.post([] {});
  thread_.join();
  // A pending signal would terminate the process as soon as it is unblocked, before the outcome is printed.
  take_all();
}

void Interruption::ends_at_once(bool ends) {
  ends_at_once_ = ends;
  if (const int signal = signal_->load(); ends && signal != 0) {
    die_of(signal);
  }
}

void Interruption::take_all() {
  while (const auto signal = signals_.take()) {
    if (*signal == SIGWINCH || std::chrono::steady_clock::now() - began_ < rules_.deaf_for) {
      continue;
    }
    int none = 0;
    const bool is_first = signal_->compare_exchange_strong(none, *signal);
    if (ends_at_once_ || (!is_first && rules_.again_ends)) {
      die_of(*signal);
    }
    stop_.request_stop();
  }
}

}  // namespace parley::cli
