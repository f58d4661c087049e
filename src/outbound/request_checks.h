// The checks that run before an outgoing request is sent: check_request() for every request, and
// check_addresses() for URLs from the API. They do no I/O, and any thread may call them.
#pragma once

#include <expected>
#include <span>

#include "base/net/ip_network.h"
#include "outbound/destination.h"
#include "outbound/request.h"

namespace parley::outbound {

// Checks the request's method, headers and URL, and returns the parsed URL. A URL from the API must use
// HTTPS.
[[nodiscard]] std::expected<Destination, Failure> check_request(const Request& request);

// Fails if the address rules forbid any address in `destination.addresses`.
[[nodiscard]] std::expected<void, Failure> check_addresses(const Destination& destination,
                                                           std::span<const base::IpNetwork> allowed_networks);

}  // namespace parley::outbound
