// PeerPort accepts the connections that other nodes open to this node, and owns them. A client that connects
// to the peer port by mistake gets an error.
//
// Used only on the network thread, except that listen() may be called from another thread before start().
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>

#include "gateway/http/exchange.h"
#include "gateway/peer/inbound_peer_connection.h"
#include "gateway/peer/peer_context.h"
#include "gateway/server/listener.h"

namespace parley::gateway {

class PeerPort final : public RequestHandler {
 public:
  explicit PeerPort(PeerContext& context);
  ~PeerPort() override;
  PeerPort(const PeerPort&) = delete;
  PeerPort& operator=(const PeerPort&) = delete;

  [[nodiscard]] std::expected<std::uint16_t, std::string> listen(const base::Address& address) {
    return listener_.listen(address);
  }
  void start() { listener_.start(); }
  void send_hello();
  void close_connections_of_retired_ca();
  void close();

  // The following methods implement RequestHandler. They accept the gRPC peer stream of releases 0.1.1 and
  // 0.1.2, and reject all other HTTP requests.
  void handle(const std::shared_ptr<Exchange>& exchange, Request request) override;
  [[nodiscard]] std::shared_ptr<MessageReceiver> open_message_stream(
      const std::shared_ptr<Exchange>& exchange, const Request& head) override;
  [[nodiscard]] Response make_rejection(const Request& head, unsigned status,
                                        const base::Error& error) override;

 private:
  void accept_peer(std::unique_ptr<Socket> socket, std::string_view first_bytes);
  // Returns null if the limit for inbound connections has been reached.
  [[nodiscard]] std::shared_ptr<InboundPeerConnection> add_connection();

  PeerContext& context_;
  InboundProblemLog log_;
  std::uint64_t next_connection_id_ = 1;
  std::map<std::uint64_t, std::shared_ptr<InboundPeerConnection>> connections_;
  Listener listener_;
};

}  // namespace parley::gateway
