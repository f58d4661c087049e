// Determines the IP address of the client that sent a request, which may have come through trusted proxies.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/net/ip_network.h"
#include "gateway/http/http_message.h"

namespace parley::gateway {

// Returns the client's IP address. The search starts with `remote_host`, the other end of the connection. As
// long as the current address is one of `proxies`, the search moves on to the next X-Forwarded-For entry,
// from right to left. The first address that is not a proxy is the client's. Any entries to its left are
// ignored, because the client may have forged them. Returns an empty string if the result is not an IP
// address.
[[nodiscard]] std::string client_address(std::string_view remote_host, const Request& request,
                                         std::span<const base::IpNetwork> proxies);

}  // namespace parley::gateway
