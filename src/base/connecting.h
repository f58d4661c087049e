// Outgoing connections. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace parley::base {

// A socket that is on its way there, or there, and does not block; -1: there is none. Whoever gets it closes
// it. `host`: in numbers.
[[nodiscard]] int begin_to_connect(const std::string& host, std::uint16_t port);
// Of such a socket, once it can be written: it has arrived.
[[nodiscard]] bool is_connected(int socket);

}  // namespace parley::base
