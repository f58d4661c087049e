// Builds a set of signals for a thread to block and wait for. Any thread may call this function.
#pragma once

#include <signal.h>

#include <initializer_list>

namespace parley::base {

// Returns the signals in `wanted`, except those that are set to be ignored, for example by nohup or a shell.
// Callers block the returned signals, and an ignored signal must not be blocked. Linux queues a blocked
// signal even if it is ignored, and sigtimedwait() or a signalfd would then return it.
[[nodiscard]] inline sigset_t without_ignored_signals(std::initializer_list<int> wanted) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : wanted) {
    struct sigaction current{};
    ::sigaction(signal, nullptr, &current);
    if (current.sa_handler != SIG_IGN) {
      ::sigaddset(&set, signal);
    }
  }
  return set;
}

}  // namespace parley::base
