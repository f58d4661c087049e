// SignalFd blocks a set of signals for its lifetime and delivers them through a file descriptor that can be
// polled. A signal that is set to be ignored, for example by nohup, stays ignored. Instances may be nested:
// the destructor restores the previous signal mask.
//
// Create a SignalFd before starting other threads, so that they inherit the mask.
#pragma once

#include <csignal>
#include <initializer_list>
#include <optional>

namespace parley::cli {

class SignalFd {
 public:
  SignalFd(std::initializer_list<int> wanted = {SIGINT, SIGTERM, SIGHUP, SIGWINCH});
  ~SignalFd();
  SignalFd(const SignalFd&) = delete;
  SignalFd& operator=(const SignalFd&) = delete;

  [[nodiscard]] int fd() const { return fd_; }
  // Returns the next pending signal, or nullopt if there is none. Does not block.
  [[nodiscard]] std::optional<int> take() const;

 private:
  sigset_t previous_mask_{};  // The signal mask that the destructor restores.
  int fd_ = -1;
};

}  // namespace parley::cli
