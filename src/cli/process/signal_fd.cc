#include "cli/process/signal_fd.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include "base/ensure.h"

namespace parley::cli {
namespace {

sigset_t not_ignored(std::initializer_list<int> wanted) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : wanted) {
    // A signal that nohup or a shell has set to be ignored must stay ignored. Blocking such a signal would
    // make the kernel queue it for the signalfd.
    struct sigaction now{};
    ::sigaction(signal, nullptr, &now);
    if (now.sa_handler != SIG_IGN) {
      ::sigaddset(&set, signal);
    }
  }
  return set;
}

}  // namespace

Signals::Signals(std::initializer_list<int> wanted) {
  const sigset_t set = not_ignored(wanted);
  ::pthread_sigmask(SIG_BLOCK, &set, &before_);
  file_ = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  base::ensure(file_ >= 0, "signals can be read");
}

Signals::~Signals() {
  ::close(file_);
  ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

std::optional<int> Signals::take() const {
  signalfd_siginfo info{};
  if (::read(file_, &info, sizeof(info)) != static_cast<ssize_t>(sizeof(info))) {
    return std::nullopt;
  }
  return static_cast<int>(info.ssi_signo);
}

}  // namespace parley::cli
