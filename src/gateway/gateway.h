// Gateway is the node's server for clients and browsers (docs/api.md). It serves the API (gRPC, gRPC-Web and
// Connect), the web app, file downloads, incoming hooks, health checks and metrics over HTTP/1.1 and HTTP/2.
// Every address offers the same services, except for the redirect port.
//
// Connections are handled on the network thread. One other thread calls listen(), serve() and stop(). The
// gateway must be stopped before the service::Service that was passed to serve() is destroyed.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "base/net/ip_network.h"
#include "base/net/web_address.h"
#include "gateway/net/gateway_limits.h"
#include "gateway/net/tls_policy.h"
#include "node/api/chat_node.h"
#include "service/service.h"

namespace parley::gateway {

class EventLoop;
class Metrics;

struct GatewayOptions {
  base::Address listen;  // With port 0, the system chooses the port.
  // An optional second address on which the gateway listens, for API clients (the setting `client`).
  std::optional<base::Address> clients;
  base::WebAddress advertise;  // The address that browsers use. An empty host means the same as `listen`.
  std::vector<base::IpNetwork> proxies;  // Proxies whose X-Forwarded-For header is trusted.
  // The plaintext port that redirects browsers to `advertise` and answers HTTP-01 challenges. The gateway
  // opens this port only if `tls_policy` has a certificate manager.
  std::optional<base::Address> redirect;
  bool is_redirect_optional = false;  // If true, a failure to bind `redirect` only causes a warning.
  GatewayLimits limits;
  TlsPolicy tls_policy;
};

class Gateway {
 public:
  // Binds the addresses and starts accepting connections. Until serve() is called, health checks report that
  // the node is not ready, and requests that need the node wait in a bounded queue. `loop` must be running
  // and must outlive the gateway. If `loop` is null, the gateway creates its own. The error says why binding
  // failed.
  [[nodiscard]] static std::expected<std::unique_ptr<Gateway>, std::string> listen(
      GatewayOptions options, std::shared_ptr<EventLoop> loop = nullptr);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  [[nodiscard]] std::uint16_t port() const;
  [[nodiscard]] std::uint16_t client_port() const;
  // Returns nullopt if the redirect port is off, or could not be bound.
  [[nodiscard]] std::optional<std::uint16_t> redirect_port() const;

  // Starts serving the API. Must be called only once. The arguments must stay valid until stop() returns.
  void serve(service::Service& service, const node::ChatNode& node, Metrics& metrics);

  // Takes ownership of `listening`, a socket that only this node's operator can connect to. Calls that arrive
  // on it have operator rights (see service::CallContext). May be called before stop() from any thread except
  // the network thread.
  void open_admin(int listening);
  // Stops accepting connections on the admin socket. Open connections stay open.
  void close_admin();

  // Stops accepting connections and requests, and gives the requests in progress `grace` to finish. After
  // this returns, no call into the service is running or will start.
  void stop(std::chrono::milliseconds grace);

  struct State;

 private:
  explicit Gateway(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace parley::gateway
