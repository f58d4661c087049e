// HostResolver resolves host names with the system's resolver (/etc/nsswitch.conf: the hosts file, DNS,
// .local names) and caches the results. getaddrinfo() cannot be cancelled, and takes many seconds if a name
// server does not respond. Each name is therefore resolved on its own thread, so that a slow name does not
// delay the others. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace parley::base {

class HostResolver {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Addresses = std::vector<std::string>;  // Numeric IP addresses. Not empty if the host was found.
  enum class ResolveError : std::uint8_t { lookup_pending, no_such_host };

  // `lookup` resolves one name, and returns an empty list on failure.
  explicit HostResolver(std::function<Addresses(const std::string& host)> lookup = system_lookup);

  // Returns the cached addresses of `host`, and starts a lookup in the background to refresh them. If no
  // lookup of this name has finished yet, waits for the result until `deadline`. With the default deadline,
  // the method does not wait. A numeric address is returned at once.
  [[nodiscard]] std::expected<Addresses, ResolveError> resolve(const std::string& host, Time deadline = {});

  // Calls getaddrinfo() on the caller's thread, without the cache. Returns an empty list on failure.
  [[nodiscard]] static Addresses system_lookup(const std::string& host);

 private:
  struct Host;

  const std::function<Addresses(const std::string&)> lookup_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Host>> hosts_;  // Guarded by mutex_.
};

// Returns a gRPC target that lists these numeric addresses, so that gRPC does no name lookup of its own.
[[nodiscard]] std::string grpc_target(const HostResolver::Addresses& hosts, std::uint16_t port);

}  // namespace parley::base
