// Opens listening sockets on every IP address that a host name resolves to.
#pragma once

#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "base/net/address.h"

namespace parley::gateway {

struct ListeningSockets {
  std::vector<boost::asio::posix::stream_descriptor> descriptors;  // Never empty.
  std::uint16_t port = 0;                                          // The same for all descriptors.
};

// Listens on each IP address of `address.host`. Skips an IP address that this machine does not have (often an
// IPv6 address), provided that listening succeeds on another address. If the port is 0, the system chooses
// the port. The error says why listening failed.
[[nodiscard]] std::expected<ListeningSockets, std::string> open_listening_sockets(
    boost::asio::io_context& context, const base::Address& address);

}  // namespace parley::gateway
