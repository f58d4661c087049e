// FaultyProxy is a TCP proxy in front of a node that can drop the node's replies. It forwards bytes on a
// thread of its own, and its methods are thread-safe.
#pragma once

#include <atomic>
#include <thread>

#include "base/net/address.h"

namespace parley::testing {

struct ProxyRoute {
  base::Address target;
  base::Address listen{"127.0.0.1", 0};  // Port 0 picks a free port.
  std::string network_namespace;         // An `ip netns` name. Empty for the test's own namespace.
};

// Forwards TCP connections along a ProxyRoute. All addresses must be numeric IPv4 addresses.
class FaultyProxy {
 public:
  explicit FaultyProxy(ProxyRoute route);
  explicit FaultyProxy(const base::Address& target) : FaultyProxy(ProxyRoute{.target = target}) {}
  ~FaultyProxy();
  FaultyProxy(const FaultyProxy&) = delete;
  FaultyProxy& operator=(const FaultyProxy&) = delete;

  [[nodiscard]] base::Address address() const { return address_; }
  // Forwards requests but drops all bytes from the node, until pass_replies() is called. New connections
  // cannot complete their handshake meanwhile.
  void drop_replies() { dropping_ = true; }
  // Like drop_replies(), but lets new connections complete their handshake. The node's bytes are dropped only
  // after the client has sent more than 256 bytes on that connection, which the proxy takes to be a request.
  void drop_data_replies() { dropping_data_ = true; }
  void pass_replies() {
    dropping_ = false;
    dropping_data_ = false;
  }

 private:
  [[nodiscard]] std::uint16_t listen();
  void run(const std::stop_token& stop);

  const ProxyRoute route_;
  base::Address address_;
  int listener_ = -1;
  std::atomic<std::uint16_t> port_ = 0;  // Zero until the proxy is listening.
  std::atomic<bool> dropping_ = false;
  std::atomic<bool> dropping_data_ = false;
  std::jthread thread_;
};

}  // namespace parley::testing
