#include "gateway/net/listening_sockets.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <utility>

#include "base/net/listen_address.h"

namespace parley::gateway {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr int kListenBacklog = 4'096;
constexpr int kMaxBindAttempts = 20;  // Attempts to find a port that is free on all addresses.

struct OpenedAcceptors {
  std::vector<tcp::acceptor> acceptors;
  boost::system::error_code error;
};

std::vector<tcp::endpoint> resolve_endpoints(asio::io_context& context, const base::Address& address,
                                             boost::system::error_code& error) {
  if (address.host == "localhost") {
    // Listen on both the IPv4 and the IPv6 loopback address, because browsers try both, regardless of
    // /etc/hosts.
    return {tcp::endpoint(asio::ip::address_v4::loopback(), address.port),
            tcp::endpoint(asio::ip::address_v6::loopback(), address.port)};
  }
  tcp::resolver resolver(context);
  std::vector<tcp::endpoint> endpoints;
  for (const auto& found : resolver.resolve(address.host, std::to_string(address.port),
                                            tcp::resolver::passive | tcp::resolver::numeric_service, error)) {
    if (std::ranges::find(endpoints, found.endpoint()) == endpoints.end()) {
      endpoints.push_back(found.endpoint());
    }
  }
  return endpoints;
}

boost::system::error_code try_to_listen(tcp::acceptor& acceptor, const tcp::endpoint& endpoint) {
  boost::system::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) {
    acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  }
  if (!error && endpoint.address().is_v6()) {  // Let a socket on [::] also accept IPv4.
    acceptor.set_option(asio::ip::v6_only(!endpoint.address().is_unspecified()), error);
  }
  if (!error) {
    acceptor.bind(endpoint, error);
  }
  if (!error) {
    acceptor.listen(kListenBacklog, error);
  }
  if (!error) {
    acceptor.non_blocking(true, error);
  }
  return error;
}

bool is_address_unavailable(const boost::system::error_code& error) {
  return error == asio::error::address_family_not_supported ||
         error == boost::system::errc::address_not_available;
}

OpenedAcceptors open_acceptors(asio::io_context& context, std::vector<tcp::endpoint> endpoints) {
  OpenedAcceptors opened;
  for (auto& endpoint : endpoints) {
    if (!opened.acceptors.empty()) {
      endpoint.port(opened.acceptors.front().local_endpoint().port());
    }
    tcp::acceptor acceptor(context);
    const auto error = try_to_listen(acceptor, endpoint);
    if (!error) {
      opened.acceptors.push_back(std::move(acceptor));
    } else {
      opened.error = error;
      if (!is_address_unavailable(error)) {
        opened.acceptors.clear();
        return opened;
      }
    }
  }
  return opened;
}

}  // namespace

std::expected<ListeningSockets, std::string> open_listening_sockets(asio::io_context& context,
                                                                    const base::Address& address) {
  boost::system::error_code error;
  const auto endpoints = resolve_endpoints(context, address, error);
  if (error || endpoints.empty()) {
    return std::unexpected("the host name " + address.host + " cannot be resolved");
  }
  OpenedAcceptors opened = open_acceptors(context, endpoints);
  for (int tries = 1;
       address.port == 0 && opened.error == asio::error::address_in_use && tries < kMaxBindAttempts;
       ++tries) {
    opened = open_acceptors(context, endpoints);
  }
  if (opened.acceptors.empty() && base::is_wildcard_address(address) &&
      is_address_unavailable(opened.error)) {
    opened = open_acceptors(context, {tcp::endpoint(tcp::v4(), address.port)});
  }
  if (opened.acceptors.empty()) {
    return std::unexpected(base::describe_bind_error(opened.error.value()));
  }
  ListeningSockets listening{.port = opened.acceptors.front().local_endpoint().port()};
  for (auto& acceptor : opened.acceptors) {
    listening.descriptors.emplace_back(context, acceptor.release());
  }
  return listening;
}

}  // namespace parley::gateway
