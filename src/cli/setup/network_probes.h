// Finds this machine's addresses, and tests whether ports are free or reachable. These functions are blocking
// and thread-safe.
#pragma once

#include <chrono>
#include <expected>
#include <iosfwd>
#include <string>
#include <vector>

#include "base/net/address.h"

namespace parley::cli::setup {

// Returns the name of the interface with the IPv4 default route, or an empty string if there is no such
// route. `routing_table` has the format of /proc/net/route.
[[nodiscard]] std::string find_default_route_interface(std::istream& routing_table);

// Returns the IP addresses of the interfaces that are up, without loopback and link-local addresses. IPv4
// comes before IPv6, and within each, the interface with the IPv4 default route comes first.
[[nodiscard]] std::vector<std::string> find_own_addresses();

// Connects to `server`, and returns this machine's address on that connection, or the reason why the server
// cannot be reached. Tries each of the server's IP addresses for at most `timeout_per_address`.
[[nodiscard]] std::expected<std::string, std::string> find_address_towards(
    const base::Address& server, std::chrono::seconds timeout_per_address);

// Returns the IP addresses of `host`, or none if it cannot be resolved.
[[nodiscard]] std::vector<std::string> look_up_host(const std::string& host);

// Tests whether a node could listen on `address`, whose host may be "*". The error is an errno value.
[[nodiscard]] std::expected<void, int> try_listening(const base::Address& address);

// Returns `count` different ports that are free on 127.0.0.1 now. Returns fewer if the system has no more.
[[nodiscard]] std::vector<std::uint16_t> find_free_loopback_ports(std::size_t count);

}  // namespace parley::cli::setup
