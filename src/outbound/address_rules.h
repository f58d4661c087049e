// The address rules decide which IP addresses a URL from the API may lead to. Without them, a user could make
// a node send requests to services in the operator's private network (server-side request forgery).
#pragma once

#include <span>
#include <string_view>

#include "base/net/ip_network.h"

namespace parley::outbound {

// Returns true if the numeric `address` is a public unicast address, or lies in one of `allowed_networks`. An
// IPv4-mapped IPv6 address is judged as the IPv4 address that it stands for.
[[nodiscard]] bool is_address_permitted(std::string_view address,
                                        std::span<const base::IpNetwork> allowed_networks);

}  // namespace parley::outbound
