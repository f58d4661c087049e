// Starts, freezes and reaps child processes by their ids. The class ChildProcess wraps these functions in an
// object that owns one child process.
//
// Start children only on the main thread, because the kernel kills a child when the thread that started it
// exits. Do not use a process id after the child has been reaped, because the kernel may have reused the id.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace parley::launcher {

enum class ProcessGroup : std::uint8_t {
  inherited,  // Ctrl-C in the terminal reaches the child, too.
  separate,   // Ctrl-C reaches only this program, which can then stop the child in an orderly way.
};

// Starts the command, and appends its stdout and stderr to the file `log`. Its stdin is /dev/null. The kernel
// kills the child if this program dies. If the command cannot be executed, the child exits with code 127.
[[nodiscard]] std::expected<pid_t, std::string> start_process(const std::vector<std::string>& command,
                                                              const std::filesystem::path& log,
                                                              ProcessGroup group);

// Sends SIGSTOP and waits until all threads of the process have stopped, or the process has exited. kill()
// alone only queues the signal.
void freeze_process(pid_t pid);

// If the process has exited, reaps it and returns its wait status. Does not block.
[[nodiscard]] std::optional<int> reap_if_exited(pid_t pid);
// Blocks until the process has exited, reaps it and returns its wait status.
int wait_and_reap(pid_t pid);

// Runs a command in a separate process group, and waits for it. Its output is included in the error if it
// fails, and otherwise discarded.
[[nodiscard]] std::expected<void, std::string> run_command(const std::vector<std::string>& command);

}  // namespace parley::launcher
