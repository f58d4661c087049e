#include "cli/setup/network_probes.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <iterator>
#include <memory>
#include <sstream>
#include <tuple>

#include "base/net/blocking_socket.h"
#include "base/net/host_resolver.h"

namespace parley::cli::setup {
namespace {

std::chrono::steady_clock::time_point probe_deadline() {
  return std::chrono::steady_clock::now() + std::chrono::seconds(5);
}

base::Address numeric_address(const sockaddr* address) {
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  const socklen_t size = address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (::getnameinfo(address, size, host.data(), host.size(), port.data(), port.size(),
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return {};
  }
  return {host.data(), static_cast<std::uint16_t>(std::stoi(port.data()))};
}

base::Address local_address_of(const base::FileDescriptor& socket) {
  sockaddr_storage storage{};
  socklen_t size = sizeof(storage);
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  return ::getsockname(socket.fd(), address, &size) == 0 ? numeric_address(address) : base::Address();
}

std::expected<base::FileDescriptor, int> bind_socket(const std::string& host, std::uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) {
    return std::unexpected(EADDRNOTAVAIL);
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  base::FileDescriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket.fd() < 0) {
    return std::unexpected(errno);
  }
  // Use the same socket options as a node's listeners, so that bind() succeeds here if it would succeed in
  // the node. With these options, recently closed connections do not block the port, and "::" includes IPv4.
  const int on = 1;
  const int off = 0;
  ::setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  ::setsockopt(socket.fd(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
  if (::bind(socket.fd(), found->ai_addr, found->ai_addrlen) != 0) {
    return std::unexpected(errno);
  }
  return socket;
}

}  // namespace

std::string find_default_route_interface(std::istream& routing_table) {
  constexpr std::size_t kMaskColumn = 7;
  for (std::string line; std::getline(routing_table, line);) {
    std::istringstream words(line);
    const std::vector<std::string> columns(std::istream_iterator<std::string>(words), {});
    // Compare the mask and not the destination. A VPN often adds a route to 0.0.0.0/1, which has the same
    // destination as the default route.
    if (columns.size() > kMaskColumn && columns[kMaskColumn] == "00000000") {
      return columns.front();
    }
  }
  return {};
}

std::vector<std::string> find_own_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) {
    return {};
  }
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(first, &::freeifaddrs);
  std::ifstream routing_table("/proc/net/route");
  const std::string preferred = find_default_route_interface(routing_table);
  std::vector<std::tuple<bool, bool, std::size_t, std::string>> ranked;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    const int family = each->ifa_addr != nullptr ? each->ifa_addr->sa_family : AF_UNSPEC;
    if ((family != AF_INET && family != AF_INET6) || (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP) {
      continue;
    }
    const std::string host = numeric_address(each->ifa_addr).host;
    if (!host.empty() && !host.starts_with("fe80:") && !host.starts_with("169.254.")) {
      ranked.emplace_back(family != AF_INET, preferred != each->ifa_name, ranked.size(), host);
    }
  }
  std::ranges::sort(ranked);
  std::vector<std::string> addresses;
  for (const auto& entry : ranked) {
    addresses.push_back(std::get<std::string>(entry));
  }
  return addresses;
}

std::expected<std::string, std::string> find_address_towards(const base::Address& server,
                                                             std::chrono::seconds timeout_per_address) {
  const auto socket =
      base::connect_to_host(server, probe_deadline() + timeout_per_address, timeout_per_address);
  if (!socket) {
    return std::unexpected(socket.error());
  }
  return local_address_of(*socket).host;
}

std::vector<std::string> look_up_host(const std::string& host) {
  return base::HostResolver().resolve(host, probe_deadline()).value_or(std::vector<std::string>());
}

std::expected<void, int> try_listening(const base::Address& address) {
  auto bound = bind_socket(address.host == "*" ? "::" : address.host, address.port);
  if (!bound && address.host == "*" && bound.error() == EAFNOSUPPORT) {
    bound = bind_socket("0.0.0.0", address.port);
  }
  return bound ? std::expected<void, int>() : std::unexpected(bound.error());
}

std::vector<std::uint16_t> find_free_loopback_ports(std::size_t count) {
  // The sockets stay open until the end, so that the system cannot assign the same port twice.
  std::vector<base::FileDescriptor> held;
  std::vector<std::uint16_t> ports;
  while (ports.size() < count) {
    auto socket = bind_socket("127.0.0.1", 0);
    if (!socket) {
      break;
    }
    ports.push_back(local_address_of(*socket).port);
    held.push_back(*std::move(socket));
  }
  return ports;
}

}  // namespace parley::cli::setup
