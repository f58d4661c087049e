#include "cli/launcher/child_process.h"

#include <csignal>
#include <utility>

namespace parley::launcher {

std::expected<ChildProcess, std::string> ChildProcess::start(const std::vector<std::string>& command,
                                                             const std::filesystem::path& log,
                                                             ProcessGroup group) {
  const auto pid = start_process(command, log, group);
  if (!pid) {
    return std::unexpected(pid.error());
  }
  return ChildProcess(*pid);
}

ChildProcess::ChildProcess(ChildProcess&& from) noexcept
    : pid_(std::exchange(from.pid_, -1)), status_(from.status_) {}

ChildProcess& ChildProcess::operator=(ChildProcess&& from) noexcept {
  if (this != &from) {
    kill_and_wait();
    pid_ = std::exchange(from.pid_, -1);
    status_ = from.status_;
  }
  return *this;
}

ChildProcess::~ChildProcess() { kill_and_wait(); }

void ChildProcess::kill_and_wait() {
  if (pid_ > 0 && !poll_exit()) {
    send_signal(SIGKILL);
    wait();
  }
}

// Sends the signal to the child. Does nothing once the child has been reaped, because its process id may have
// been reused.
void ChildProcess::send_signal(int signal) const {
  if (pid_ > 0 && !status_) {
    ::kill(pid_, signal);
  }
}

void ChildProcess::freeze() const {
  if (pid_ > 0 && !status_) {
    freeze_process(pid_);
  }
}

std::optional<int> ChildProcess::poll_exit() {
  if (pid_ > 0 && !status_) {
    status_ = reap_if_exited(pid_);
  }
  return status_;
}

int ChildProcess::wait() {
  if (!status_) {
    status_ = wait_and_reap(pid_);
  }
  return *status_;
}

}  // namespace parley::launcher
