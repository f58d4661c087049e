#include "cli/process/signal_fd.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include "base/ensure.h"

namespace parley::cli {
namespace {

sigset_t without_ignored_signals(std::initializer_list<int> wanted) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : wanted) {
    // Leave out a signal that nohup or a shell has set to be ignored, because it must stay ignored. SignalFd
    // blocks the signals in this set, and the kernel delivers a blocked signal to the signalfd even if it is
    // ignored.
    struct sigaction current{};
    ::sigaction(signal, nullptr, &current);
    if (current.sa_handler != SIG_IGN) {
      ::sigaddset(&set, signal);
    }
  }
  return set;
}

}  // namespace

SignalFd::SignalFd(std::initializer_list<int> wanted) {
  const sigset_t set = without_ignored_signals(wanted);
  ::pthread_sigmask(SIG_BLOCK, &set, &previous_mask_);
  fd_ = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  base::ensure(fd_ >= 0, "signalfd() succeeds");
}

SignalFd::~SignalFd() {
  ::close(fd_);
  ::pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr);
}

std::optional<int> SignalFd::take() const {
  signalfd_siginfo info{};
  if (::read(fd_, &info, sizeof(info)) != static_cast<ssize_t>(sizeof(info))) {
    return std::nullopt;
  }
  return static_cast<int>(info.ssi_signo);
}

}  // namespace parley::cli
