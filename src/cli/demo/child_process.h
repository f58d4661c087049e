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

class Child {
 public:
  // Starts the command in its own process group, so that Ctrl-C does not reach it. Its output is appended to
  // `log`.
  [[nodiscard]] static std::expected<Child, std::string> start(const std::vector<std::string>& command,
                                                               const std::filesystem::path& log);
  Child(Child&& from) noexcept;
  Child& operator=(Child&& from) noexcept;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  ~Child();  // Kills the process if it is still running, and waits for it.

  void send(int signal) const;
  // Sends SIGSTOP and waits until all threads of the process have stopped, or the process has exited. kill()
  // alone only queues the signal.
  void freeze() const;
  // Returns the wait status if the process has exited, and otherwise nullopt. Does not block.
  [[nodiscard]] std::optional<int> ended();
  // Blocks until the process has exited, and returns its wait status.
  int wait();
  [[nodiscard]] pid_t id() const { return id_; }

 private:
  explicit Child(pid_t id) : id_(id) {}
  void end();
  pid_t id_;  // -1 after a move.
  std::optional<int> status_;
};

// Runs a command and waits for it. Its output is included in the error if it fails, and otherwise discarded.
[[nodiscard]] std::expected<void, std::string> run_command(const std::vector<std::string>& command);

}  // namespace parley::demo
