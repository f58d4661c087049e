// What systemd is told, where it has started this process; elsewhere nothing happens. Owned by: nobody. The
// main thread.
#pragma once

#include <string>

namespace parley::parleyd {

// It serves, and has not hung. Not that it has a majority: the first node of a cluster must not wait for the
// others.
void tell_manager_alive(const std::string& status);

// What is written there goes to the journal, which has dates of its own.
[[nodiscard]] bool is_journal(int file);

}  // namespace parley::parleyd
