#include "load/endpoints.h"

#include "base/net/host_resolver.h"

namespace parley::load {

std::vector<Endpoints> resolve_endpoints(const std::vector<base::Address>& servers,
                                         std::chrono::milliseconds timeout) {
  base::HostResolver resolver;
  for (const base::Address& server : servers) {
    [[maybe_unused]] const auto started = resolver.resolve(server.host);  // Starts the lookups in parallel.
  }
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::vector<Endpoints> all;
  for (const base::Address& server : servers) {
    Endpoints& endpoints = all.emplace_back();
    for (const std::string& host :
         resolver.resolve(server.host, deadline).value_or(base::HostResolver::Addresses())) {
      endpoints.emplace_back(boost::asio::ip::make_address(host), server.port);
    }
  }
  return all;
}

}  // namespace parley::load
