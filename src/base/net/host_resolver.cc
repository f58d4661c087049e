#include "base/net/host_resolver.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <system_error>
#include <thread>
#include <utility>

namespace parley::base {
namespace {

bool is_ipv4(const std::string& host) {
  in_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1;
}

bool is_ipv6(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &address) == 1;
}

}  // namespace

// The cache entry for one name. The lookup thread shares ownership, so the entry can outlive the resolver.
struct HostFinder::Host {
  std::mutex mutex;
  std::condition_variable changed;
  Addresses found;  // The result of the last successful lookup. A failed lookup does not clear it.
  bool is_looking = false;
  bool was_looked_up = false;
};

HostFinder::HostFinder(std::function<Addresses(const std::string& host)> look) : look_(std::move(look)) {}

HostFinder::Addresses HostFinder::look_up(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &wanted, &first) != 0) {
    return {};
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> places(first, &::freeaddrinfo);
  Addresses found;
  for (const addrinfo* place = first; place != nullptr; place = place->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(place->ai_addr, place->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0 &&
        std::ranges::find(found, text.data()) == found.end()) {
      found.emplace_back(text.data());
    }
  }
  return found;
}

std::expected<HostFinder::Addresses, HostFinder::Missing> HostFinder::find(const std::string& name,
                                                                           Time deadline) {
  if (is_ipv4(name) || is_ipv6(name)) {
    return Addresses{name};
  }
  std::shared_ptr<Host> host;
  {
    const std::scoped_lock lock(mutex_);
    host = hosts_.try_emplace(name, std::make_shared<Host>()).first->second;
  }
  std::unique_lock lock(host->mutex);
  if (!std::exchange(host->is_looking, true)) {
    try {
      std::thread([host, name, look = look_] {
        Addresses found = look(name);
        const std::scoped_lock guard(host->mutex);
        // DNS servers shuffle their records, so the same addresses in another order are not a change.
        if (!found.empty() && !std::ranges::is_permutation(found, host->found)) {
          host->found = std::move(found);
        }
        host->is_looking = false;
        host->was_looked_up = true;
        host->changed.notify_all();
      }).detach();
    } catch (const std::system_error&) {
      host->is_looking = false;  // The thread could not be created. The next call tries again.
    }
  }
  host->changed.wait_until(lock, deadline, [&host] { return host->was_looked_up; });
  if (!host->found.empty()) {
    return host->found;
  }
  return std::unexpected(host->was_looked_up ? Missing::no_such_host : Missing::not_yet_found);
}

std::string grpc_target(const HostFinder::Addresses& hosts, std::uint16_t port) {
  const bool is_all_ipv4 = std::ranges::all_of(hosts, is_ipv4);
  std::string target = is_all_ipv4 ? "ipv4:" : "ipv6:";
  for (const std::string& host : hosts) {
    target += target.ends_with(':') ? "" : ",";
    if (is_all_ipv4) {
      target += host;
    } else {
      // A target lists addresses of one family only, so IPv4 addresses are written as IPv4-mapped IPv6. The
      // brackets and the zone's % sign are percent-encoded, as in a URL.
      const auto zone = host.find('%');
      target += "%5B" + (is_ipv4(host) ? "::ffff:" + host : host.substr(0, zone)) +
                (zone == std::string::npos ? "" : "%25" + host.substr(zone + 1)) + "%5D";
    }
    target += ":" + std::to_string(port);
  }
  return target;
}

}  // namespace parley::base
