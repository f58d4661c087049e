// Process-wide setup for parleyd: signals, resource limits and restarting. Used only on the main thread.
#pragma once

#include <chrono>
#include <optional>

namespace parley::parleyd {

// Makes new files private to this user, raises the limit on open files to the maximum, and ignores SIGPIPE.
// Also blocks the stop signals, so that wait_for_stop_signal() receives them. Call this before any other
// thread starts.
void prepare_process();

// Waits for SIGTERM, SIGINT or a SIGHUP that is not ignored, and returns the signal's number. A second signal
// then ends the process at once. Returns nullopt if no signal arrives within `timeout`.
[[nodiscard]] std::optional<int> wait_for_stop_signal(std::chrono::milliseconds timeout);

// Replaces this process with a new run of the same program and arguments. Returns an exit code only if that
// fails.
[[nodiscard]] int restart_process(char** arguments);

}  // namespace parley::parleyd
