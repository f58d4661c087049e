#include "load/endpoints.h"

#include "base/net/host_resolver.h"

namespace parley::load {

std::vector<Endpoints> find_endpoints(const std::vector<base::Address>& servers,
                                      std::chrono::milliseconds patience) {
  base::HostFinder hosts;
  for (const base::Address& server : servers) {
    [[maybe_unused]] const auto begun = hosts.find(server.host);  // Starts the lookups in parallel.
  }
  const auto deadline = std::chrono::steady_clock::now() + patience;
  std::vector<Endpoints> all;
  for (const base::Address& server : servers) {
    Endpoints& endpoints = all.emplace_back();
    for (const std::string& host :
         hosts.find(server.host, deadline).value_or(base::HostFinder::Addresses())) {
      endpoints.emplace_back(boost::asio::ip::make_address(host), server.port);
    }
  }
  return all;
}

}  // namespace parley::load
