// Asks the kernel which process owns the other end of a loopback TCP connection. Thread-safe.
#pragma once

#include <sys/types.h>

#include <optional>
#include <span>

namespace parley::demo {

// Returns the process among `candidates` that owns the other end of the socket `accepted`, or nullopt if none
// does. The candidates must run as the current user, because their /proc entries are read.
[[nodiscard]] std::optional<pid_t> owner_of_other_end(int accepted, std::span<const pid_t> candidates);

}  // namespace parley::demo
