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

namespace parley::demo {

class ChildProcess {
 public:
  // Starts the command in its own process group, so that Ctrl-C does not reach it. Its output is appended to
  // `log`.
  [[nodiscard]] static std::expected<ChildProcess, std::string> start(const std::vector<std::string>& command,
                                                                      const std::filesystem::path& log);
  ChildProcess(ChildProcess&& from) noexcept;
  ChildProcess& operator=(ChildProcess&& from) noexcept;
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  ~ChildProcess();  // Kills the process if it is still running, and waits for it.

  void send_signal(int signal) const;
  // Sends SIGSTOP and waits until all threads of the process have stopped, or the process has exited. kill()
  // alone only queues the signal.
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

// Runs a command and waits for it. Its output is included in the error if it fails, and otherwise discarded.
[[nodiscard]] std::expected<void, std::string> run_command(const std::vector<std::string>& command);

}  // namespace parley::demo
