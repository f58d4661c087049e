// ChildProcess owns one child process. Signals are sent only to its process id, and the kernel kills the
// child if this program dies.
//
// Start children only on the main thread, because a child is also killed when the thread that started it
// exits.
#pragma once

#include <sys/types.h>

#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "cli/launcher/process_control.h"

namespace parley::launcher {

class ChildProcess {
 public:
  // Starts the command as start_process() does.
  [[nodiscard]] static std::expected<ChildProcess, std::string> start(const std::vector<std::string>& command,
                                                                      const std::filesystem::path& log,
                                                                      ProcessGroup group);
  ChildProcess(ChildProcess&& from) noexcept;
  ChildProcess& operator=(ChildProcess&& from) noexcept;
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  ~ChildProcess();  // Kills the process if it is still running, and waits for it.

  void send_signal(int signal) const;
  // Sends SIGSTOP and waits until the process has stopped or exited.
  void freeze() const;
  // Returns the wait status if the process has exited, and otherwise nullopt. Does not block.
  [[nodiscard]] std::optional<int> poll_exit();
  // Blocks until the process has exited, and returns its wait status.
  int wait();
  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  explicit ChildProcess(pid_t pid) : pid_(pid) {}
  void kill_and_wait();
  pid_t pid_;  // -1 after a move.
  std::optional<int> status_;
};

}  // namespace parley::launcher
