// OutboundPeerConnection is one attempt to connect to a peer at one address and, if the attempt succeeds, the
// resulting connection. It connects, performs the TLS handshake if needed, exchanges Hellos, and then sends
// the messages from its PeerLink's queue.
//
// One attempt can open two sockets, one after the other. Unless this node requires TLS, the first socket uses
// plaintext frames. If the peer's response shows that the peer needs TLS, or the gRPC wire of releases 0.1.1
// and 0.1.2, the attempt connects again with that protocol. Switching to TLS requires a certificate manager.
// Used only on the network thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/peer/peer_context.h"
#include "gateway/peer/peer_link.h"
#include "gateway/peer_wire/peer_wire.h"

namespace parley::gateway {

class OutboundPeerConnection final : public PeerWire::Owner,
                                     public std::enable_shared_from_this<OutboundPeerConnection> {
 public:
  // `address` is the HOST:PORT text as configured. `host` is the numeric IP address that it resolved to.
  OutboundPeerConnection(PeerContext& context, std::shared_ptr<PeerLink> link, std::string address,
                         std::string host, std::uint16_t port);
  ~OutboundPeerConnection() override;
  OutboundPeerConnection(const OutboundPeerConnection&) = delete;
  OutboundPeerConnection& operator=(const OutboundPeerConnection&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }
  void start();
  // Sends the messages in the link's queue until the wire's send queue is full. Does nothing before the
  // peer's Hello has arrived, or after finish(). On a connection from create_replacement(), it also does
  // nothing before take_over().
  void send_queued();
  // Sends this node's Hello again after a change. If the handshake is still in progress, sending is postponed
  // until the peer's Hello has arrived.
  void send_hello();
  // Closes the connection without notifying the link.
  void cancel();
  // Closes the connection, and notifies the link as if the peer had closed it.
  void abort();

  [[nodiscard]] bool is_established() const { return is_established_; }
  // Returns true if the certificate that this node presented on this connection is not from its current CA,
  // or if the peer's certificate is from a retired CA.
  [[nodiscard]] bool has_outdated_certificates() const;
  // Returns a new connection attempt to the same address, which is meant to replace this connection. The
  // replacement sends no queued messages until take_over() is called on it.
  [[nodiscard]] std::shared_ptr<OutboundPeerConnection> create_replacement() const;
  void take_over();
  // Stops sending, and ends the connection once the peer has read what was sent, or at the latest after
  // `handshake_timeout`.
  void finish();

  // These methods implement PeerWire::Owner.
  void on_frame(std::string_view frame) override;
  void on_writable() override { send_queued(); }
  void on_end(const WireEndReason& end) override;

 private:
  enum class Role : std::uint8_t { active, replacement, finishing };

  void connect();
  void on_connected();
  void continue_tls_handshake();
  void open_wire();
  void on_handshake_timeout();
  // Logs that a --cluster or --join address leads to a client port instead of a peer port.
  void log_client_port_mistake(const PeerLink& link);
  void end(const WireEndReason& end);

  PeerContext& context_;
  std::shared_ptr<PeerLink> link_;  // Null once the attempt has ended or was cancelled.
  const std::string address_;
  const std::string host_;
  const std::uint16_t port_;
  std::unique_ptr<Socket> connecting_;  // The socket, until `wire_` is created and takes it over.
  std::shared_ptr<PeerWire> wire_;
  bool uses_grpc_ = false;  // True if the peer turned out to run release 0.1.1 or 0.1.2.
  // Whether this attempt uses TLS. If this node allows plaintext, the attempt starts without TLS, and
  // switches to TLS only if the peer requires it.
  bool uses_tls_;
  bool is_established_ = false;
  // True if this node's Hello has changed since the handshake sent it. The peer acts on the Hello that it
  // receives last on any connection, so every connection must end up delivering the current Hello.
  bool is_sent_hello_outdated_ = false;
  Role role_ = Role::active;
  // The fingerprints of the CAs that issued this node's certificate and the peer's certificate. They are
  // empty until they are known, and stay empty without TLS.
  std::string own_ca_;
  std::string peer_ca_;
};

}  // namespace parley::gateway
