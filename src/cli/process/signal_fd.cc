#include "cli/process/signal_fd.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include "base/ensure.h"
#include "base/os/signal_set.h"

namespace parley::cli {

SignalFd::SignalFd(std::initializer_list<int> wanted) {
  const sigset_t set = base::without_ignored_signals(wanted);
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
