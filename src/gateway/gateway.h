// Gateway: all that clients and browsers say to a node, on one thread of its own (docs/api.md): gRPC,
// Connect, the page, health and metrics, over HTTP/1.1 and HTTP/2, the same on every address. Owned by: the
// program; destroyed before the service. One thread calls listen, serve and stop.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/ip_network.h"
#include "base/web_address.h"
#include "gateway/encryption.h"
#include "gateway/limits.h"
#include "node/chat_node.h"
#include "service/service.h"

namespace parley::gateway {

class Loop;
class Metrics;

struct GatewayOptions {
  base::Address listen;                  // port 0: choose one
  std::optional<base::Address> clients;  // a second one, told to programs
  base::WebAddress advertise;            // as browsers reach it; empty host: as `listen`
  std::vector<base::IpNetwork> proxies;  // believed about whom they bring
  GatewayLimits limits;
  Encryption encryption;
};

class Gateway {
 public:
  // Takes the addresses. Until serve() health says that nothing is served, and what else comes waits. The
  // error says why it cannot listen. `loop`: runs, and outlives the gateway; none: one of its own.
  [[nodiscard]] static std::expected<std::unique_ptr<Gateway>, std::string> listen(
      GatewayOptions options, std::shared_ptr<Loop> loop = nullptr);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  [[nodiscard]] std::uint16_t port() const;
  [[nodiscard]] std::uint16_t client_port() const;

  // Once. All must outlive stop().
  void serve(service::Service& service, const node::ChatNode& node, Metrics& metrics);

  // `listening`: a socket that only an operator of this node can open, taken over: what comes there is admin
  // (service::CallContext). Any thread, before stop().
  void open_admin(int listening);
  // Takes no more there; connections that are open go on.
  void close_admin();

  // Takes no new connections and no further requests; what is being answered gets `grace`. No call to the
  // service is running or will come once it has returned.
  void stop(std::chrono::milliseconds grace);

  struct State;

 private:
  explicit Gateway(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace parley::gateway
