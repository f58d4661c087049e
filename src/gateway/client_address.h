// Where a request comes from. Private to gateway. Owned by: nobody. Any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/ip_network.h"
#include "gateway/http.h"

namespace parley::gateway {

// The connection's other end; as long as that is a proxy, whom it names last in X-Forwarded-For. What stands
// before, the client may have made up. Empty: it is no IP address.
[[nodiscard]] std::string client_address(std::string_view other_host, const Request& request,
                                         std::span<const base::IpNetwork> proxies);

}  // namespace parley::gateway
