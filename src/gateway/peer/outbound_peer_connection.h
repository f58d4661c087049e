// OutboundPeerConnection is one attempt to connect to a peer at one address and, if the attempt succeeds, the
// resulting connection. It connects, performs the TLS handshake if needed, exchanges Hellos, and then sends
// the messages from its PeerLink's queue.
//
// Unless this node requires TLS, the first try uses plaintext frames. Depending on the peer's response, a
// second try uses TLS, or the gRPC wire of releases 0.1.1 and 0.1.2. Used only on the network thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "gateway/peer/peer_context.h"
#include "gateway/peer/peer_link.h"
#include "gateway/peer_wire/peer_wire.h"

namespace parley::gateway {

class Dial final : public PeerWire::Owner, public std::enable_shared_from_this<Dial> {
 public:
  // `address` is the HOST:PORT text as configured. `host` is the numeric IP address that it resolved to.
  Dial(PeerContext& context, std::shared_ptr<PeerLink> link, std::string address, std::string host,
       std::uint16_t port);
  ~Dial() override;
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }
  void begin();
  // Sends the messages in the link's queue until the wire is full. Does nothing before the peer's Hello has
  // arrived.
  void pump();
  void send_hello();
  // Closes the connection without notifying the link.
  void cancel();

  // PeerWire::Owner
  void on_frame(std::string_view frame) override;
  void on_room() override { pump(); }
  void on_end(const WireEnd& end) override;

 private:
  void connect();
  void on_connected();
  void shake_hands();
  void greet();
  void on_handshake_over();
  // Logs that a --cluster or --join address leads to a client port instead of a peer port.
  void tell_slip(const PeerLink& link);
  void end(const WireEnd& end);

  PeerContext& context_;
  std::shared_ptr<PeerLink> link_;  // Null once the attempt has ended or was cancelled.
  const std::string address_;
  const std::string host_;
  const std::uint16_t port_;
  std::unique_ptr<Socket> connecting_;  // Held here until the wire takes it over.
  std::shared_ptr<PeerWire> wire_;
  bool speaks_grpc_ = false;  // True if the peer turned out to run release 0.1.1 or 0.1.2.
  bool speaks_tls_;           // A node that also allows plaintext uses TLS only if the peer requires TLS.
  bool is_answered_ = false;
};

}  // namespace parley::gateway
