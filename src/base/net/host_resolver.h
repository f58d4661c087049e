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

class HostFinder {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Addresses = std::vector<std::string>;  // Numeric IP addresses. Not empty if the host was found.
  enum class Missing : std::uint8_t { not_yet_found, no_such_host };

  // `lookup` resolves one name, and returns an empty list on failure.
  explicit HostFinder(std::function<Addresses(const std::string& host)> look = look_up);

  // Returns the cached addresses of `host`, and starts a lookup in the background to refresh them. If no
  // lookup of this name has finished yet, waits for the first one until `deadline`. A numeric address is
  // returned at once.
  [[nodiscard]] std::expected<Addresses, Missing> find(const std::string& host, Time deadline = {});

 private:
  struct Host;
  [[nodiscard]] static Addresses look_up(const std::string& host);

  const std::function<Addresses(const std::string&)> look_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Host>> hosts_;  // Guarded by mutex_.
};

// Returns a gRPC target that lists these numeric addresses, so that gRPC does no name lookup of its own.
[[nodiscard]] std::string grpc_target(const HostFinder::Addresses& hosts, std::uint16_t port);

}  // namespace parley::base
