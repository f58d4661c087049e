#include "lab/net/cluster_discovery.h"

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "base/net/host_resolver.h"
#include "lab/net/line_connection.h"
#include "lab/net/wire_format.h"

namespace parley::lab {
namespace {

constexpr Duration kDiscoveryTimeout{5000};

}  // namespace

std::expected<ServerList, std::string> discover_servers(const base::Address& address,
                                                        std::string_view protocol) {
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  const auto hosts = base::HostResolver().resolve(address.host, deadline);
  if (!hosts) {
    return std::unexpected("the host name is unknown");
  }

  std::expected<Greeting, std::string> greeting = std::unexpected("no server answers at that address");
  LineConnection::Handlers handlers{.on_line =
                                        [&](LineConnection& connection, std::string_view line) {
                                          greeting = parse_greeting(line, protocol);
                                          connection.abandon();
                                          return LineConnection::LineResult{};
                                        },
                                    .on_closed = [](const std::optional<std::string>&) {}};
  boost::asio::io_context io;
  std::make_shared<LineConnection>(LineConnection::Socket(io), std::move(handlers))
      ->connect(*hosts, address.port);
  io.run_until(deadline);
  if (!greeting) {
    return std::unexpected(greeting.error());
  }
  return greeting->servers;
}

}  // namespace parley::lab
