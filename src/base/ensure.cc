#include "base/ensure.h"

#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>

namespace parley::base {
namespace {

constexpr int kStderrTimeout_ms = 500;  // How long to wait for stderr to become writable.

// Arms a timer that aborts the process after 5 seconds. stop_process() writes an error message before it
// aborts, and the timer ends the process even if that write blocks. The write can block forever if stderr is
// a shared pipe that another writer fills between poll() and write().
void schedule_abort() {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGABRT;
  itimerspec once{};
  once.it_value.tv_sec = 5;
  timer_t timer{};
  if (::timer_create(CLOCK_MONOTONIC, &event, &timer) == 0) {
    ::timer_settime(timer, 0, &once, nullptr);
  }
}

// Gives up if stderr does not accept the text in time, because stopping the process matters more.
void write_to_stderr(std::string_view text) {
  while (!text.empty()) {
    pollfd file{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&file, 1, kStderrTimeout_ms) == 0) {
      return;
    }
    const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno != EINTR) {
      return;
    }
  }
}

}  // namespace

void stop_process(std::string_view reason, std::source_location where) {
  schedule_abort();
  write_to_stderr("parley: stopped by a broken invariant: " + std::string(reason) + " (" + where.file_name() +
                  ":" + std::to_string(where.line()) + ")\n");
  std::abort();
}

}  // namespace parley::base
