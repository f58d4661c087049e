// Integration with systemd. The functions have no effect unless systemd started this process. Used only on
// the main thread.
#pragma once

#include <string>

namespace parley::parleyd {

// Reports the service as started, feeds the watchdog, and shows the first line of `status` in systemctl. The
// node reports the service as started even if its cluster has no majority yet. Otherwise `systemctl start` on
// the first machine would block until the other nodes had been started.
void notify_systemd_alive(const std::string& status);

// Returns true if the descriptor `file` is connected to the systemd journal, which adds its own timestamps.
[[nodiscard]] bool is_journal(int file);

}  // namespace parley::parleyd
