// Opens outgoing TCP connections without blocking.
#pragma once

#include <cstdint>
#include <string>

namespace parley::base {

// Starts connecting to `host`, which must be a numeric IP address. Returns a non-blocking socket that is
// connected or still connecting, or -1 on failure. The caller must close the socket.
[[nodiscard]] int start_connect(const std::string& host, std::uint16_t port);
// Returns whether a connection from start_connect() succeeded. Call this once the socket is writable.
[[nodiscard]] bool is_connected(int socket);

}  // namespace parley::base
