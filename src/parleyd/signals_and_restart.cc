#include "parleyd/signals_and_restart.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "base/os/signal_set.h"

namespace parley::parleyd {
namespace {

// Returns the signals that stop the node. SIGHUP is left out if it is set to be ignored. SIGINT is always
// included: a shell script starts its background commands with SIGINT ignored, and `kill -INT` should stop
// such a node too.
sigset_t stop_signals() {
  sigset_t signals = base::without_ignored_signals({SIGHUP});
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  return signals;
}

bool has_terminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC);
  if (terminal >= 0) {
    ::close(terminal);
  }
  return terminal >= 0;
}

}  // namespace

void prepare_process() {
  umask(077);
  // Set the name that `ps` shows. restart_process() executes /proc/self/exe, so a restarted process would
  // otherwise be named "exe".
  prctl(PR_SET_NAME, "parleyd");
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  // The C library reads /etc/localtime at its first conversion of a time, even to UTC. Do that now, so that
  // the network thread does not wait for the disk when it formats its first Date header.
  tzset();
  signal(SIGPIPE, SIG_IGN);
  // If the process has a terminal, SIGHUP means that the terminal was closed. The signal then stops the node
  // like Ctrl-C, unless nohup has made the process ignore SIGHUP. Without a terminal, SIGHUP usually comes
  // from log rotation tools and must not stop the node.
  if (!has_terminal()) {
    signal(SIGHUP, SIG_IGN);
  }
  const sigset_t signals = stop_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // Threads that start later inherit this mask.
}

std::optional<int> wait_for_stop_signal(std::chrono::milliseconds timeout) {
  const sigset_t signals = stop_signals();
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(timeout);
  const timespec timeout_spec{.tv_sec = seconds.count(),
                              .tv_nsec = std::chrono::nanoseconds(timeout - seconds).count()};
  const int number = sigtimedwait(&signals, nullptr, &timeout_spec);
  if (number < 0) {
    return std::nullopt;
  }
  signal(SIGTERM, SIG_DFL);
  signal(SIGINT, SIG_DFL);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  return number;
}

int restart_process(char** arguments) {
  ::execv("/proc/self/exe", arguments);
  std::perror("parleyd: cannot restart");
  return EXIT_FAILURE;
}

}  // namespace parley::parleyd
