#include "gateway/http/client_address.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/text/trim_and_split.h"

namespace parley::gateway {

std::string client_address(std::string_view remote_host, const Request& request,
                           std::span<const base::IpNetwork> proxies) {
  std::vector<std::string_view> hops;
  for (const auto& [name, value] : request.headers) {
    if (name == "x-forwarded-for") {
      std::ranges::copy(base::split_list(value), std::back_inserter(hops));
    }
  }
  auto client = base::IpNetwork::parse(remote_host);
  const auto contains_client = [&client](const base::IpNetwork& proxy) { return proxy.contains(*client); };
  for (; client && !hops.empty() && std::ranges::any_of(proxies, contains_client); hops.pop_back()) {
    const std::string_view hop = hops.back();
    client = base::IpNetwork::parse(hop).or_else([hop] {
      return base::IpNetwork::parse(hop.substr(0, hop.rfind(':')));  // Some proxies append the port.
    });
  }
  return client ? client->address() : std::string();
}

}  // namespace parley::gateway
