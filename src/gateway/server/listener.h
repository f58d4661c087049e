// Listener accepts connections on a set of addresses and owns the accepted connections. It limits their
// number, passes them through the TLS handshake, hands them to the class for their protocol, and checks
// their timeouts. A node has one Listener for clients, one for the peer port, and one for the redirect port
// if that is on.
//
// Used only on the network thread, except that listen() may be called from another thread before start().
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "base/net/address.h"
#include "gateway/monitoring/metrics.h"
#include "gateway/net/event_loop.h"
#include "gateway/net/gateway_limits.h"
#include "gateway/net/tls_policy.h"
#include "gateway/server/client_connection.h"
#include "service/limits/response_budget.h"

namespace parley::gateway {

class Listener {
 public:
  struct Options {
    GatewayLimits limits;
    std::shared_ptr<service::ResponseBudget> response_budget;
    // Receives each connection that uses the peer protocol, with the bytes already read from it. If this is
    // set, the Listener is a peer port and uses the TLS settings for peers. If not, peers are rejected.
    std::function<void(std::unique_ptr<Socket>, std::string_view first_bytes)> on_peer;
    TlsPolicy tls_policy;  // Does not apply to the admin socket.
  };
  Listener(EventLoop& loop, RequestHandler& handler, Options options);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Binds `address` and returns the port, which the system chooses if the requested port is 0.
  [[nodiscard]] std::expected<std::uint16_t, std::string> listen(const base::Address& address);
  // Starts accepting connections.
  void start();

  // Takes ownership of the listening socket `listening`, and treats its connections as an operator's.
  void open_admin(int listening);
  void close_admin();

  // Replaces the budget that limits the memory of unread responses.
  void set_response_budget(std::shared_ptr<service::ResponseBudget> response_budget);
  [[nodiscard]] GatewayStats counts() const;

  // Stops accepting connections and requests, and lets the requests in progress finish. Calls `on_drained`
  // when the last connection has closed, or immediately if there are no connections.
  void drain(std::function<void()> on_drained);
  void close_all();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::gateway
