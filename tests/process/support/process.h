// Process runs one child process and kills it on destruction. Signals go only to the child's own process id.
//
// Create a Process only on the test's main thread, because the kernel kills the child when the thread that
// started it exits.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

namespace parley::testing {

class Process {
 public:
  // Starts `command`. The child's stdout and stderr are appended to the file `log`.
  Process(const std::vector<std::string>& command, const std::filesystem::path& log);
  ~Process();  // Sends SIGKILL if the process is still running.
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  void send_signal(int signal) const;
  // Sends SIGSTOP and waits until every thread of the process has stopped, or the process has exited. kill()
  // alone only queues the signal, and on a busy machine the threads keep running until one of them is
  // scheduled to handle it.
  void freeze() const;
  // Returns false if the process is still running after `limit`.
  [[nodiscard]] bool wait_for_exit(std::chrono::milliseconds limit);
  [[nodiscard]] bool is_running();
  // Returns the status that waitpid() reported. Valid only after the process has exited.
  [[nodiscard]] int wait_status() const { return wait_status_; }
  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  pid_t pid_ = -1;
  bool has_exited_ = false;
  int wait_status_ = 0;
};

// Returns an unused TCP port. The port is below the ephemeral range, so the kernel never assigns it to an
// outgoing connection.
[[nodiscard]] std::uint16_t free_port();

}  // namespace parley::testing
