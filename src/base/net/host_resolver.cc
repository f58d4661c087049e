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
struct HostResolver::Host {
  std::mutex mutex;
  std::condition_variable changed;
  Addresses found;  // The result of the last successful lookup. A failed lookup does not clear it.
  bool is_lookup_running = false;
  bool has_finished_lookup = false;
};

HostResolver::HostResolver(std::function<Addresses(const std::string& host)> lookup)
    : lookup_(std::move(lookup)) {}

HostResolver::Addresses HostResolver::system_lookup(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) {
    return {};
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> results(first, &::freeaddrinfo);
  Addresses found;
  for (const addrinfo* result = first; result != nullptr; result = result->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(result->ai_addr, result->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0 &&
        std::ranges::find(found, text.data()) == found.end()) {
      found.emplace_back(text.data());
    }
  }
  return found;
}

std::expected<HostResolver::Addresses, HostResolver::ResolveError> HostResolver::resolve(
    const std::string& name, Time deadline) {
  if (is_ipv4(name) || is_ipv6(name)) {
    return Addresses{name};
  }
  std::shared_ptr<Host> host;
  {
    const std::scoped_lock lock(mutex_);
    host = hosts_.try_emplace(name, std::make_shared<Host>()).first->second;
  }
  std::unique_lock lock(host->mutex);
  if (!std::exchange(host->is_lookup_running, true)) {
    try {
      std::thread([host, name, lookup = lookup_] {
        Addresses found = lookup(name);
        const std::scoped_lock guard(host->mutex);
        // DNS servers shuffle their records, so the same addresses in another order are not a change.
        if (!found.empty() && !std::ranges::is_permutation(found, host->found)) {
          host->found = std::move(found);
        }
        host->is_lookup_running = false;
        host->has_finished_lookup = true;
        host->changed.notify_all();
      }).detach();
    } catch (const std::system_error&) {
      host->is_lookup_running = false;  // The thread could not be created. The next call tries again.
    }
  }
  host->changed.wait_until(lock, deadline, [&host] { return host->has_finished_lookup; });
  if (!host->found.empty()) {
    return host->found;
  }
  return std::unexpected(host->has_finished_lookup ? ResolveError::no_such_host
                                                   : ResolveError::lookup_pending);
}

std::string grpc_target(const HostResolver::Addresses& hosts, std::uint16_t port) {
  const bool is_all_ipv4 = std::ranges::all_of(hosts, is_ipv4);
  std::string target = is_all_ipv4 ? "ipv4:" : "ipv6:";
  for (const std::string& host : hosts) {
    target += target.ends_with(':') ? "" : ",";
    if (is_all_ipv4) {
      target += host;
    } else {
      // A gRPC target string lists addresses of one family only, so IPv4 addresses are written as IPv4-mapped
      // IPv6. The brackets and the zone's % sign are percent-encoded, as in a URL.
      const auto zone = host.find('%');
      target += "%5B" + (is_ipv4(host) ? "::ffff:" + host : host.substr(0, zone)) +
                (zone == std::string::npos ? "" : "%25" + host.substr(zone + 1)) + "%5D";
    }
    target += ":" + std::to_string(port);
  }
  return target;
}

}  // namespace parley::base
