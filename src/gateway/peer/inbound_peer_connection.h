// InboundPeerConnection is a connection that a peer opened to this node. The peer sends its messages on it,
// and this node sends only Hellos. No message reaches the node before the peer's Hello has passed admission.
// Used only on the network thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/peer/peer_context.h"
#include "gateway/peer_wire/peer_wire.h"
#include "node/peer/peer_message.h"

namespace parley::gateway {

// Logs problems with inbound connections through PeerContext::log_once(), which skips repeated lines. This
// class also limits the number of lines per minute, because any host can connect and trigger an unlimited
// number of distinct lines.
class InboundProblemLog {
 public:
  void report(PeerContext& context, const PeerLogLine& line);

 private:
  std::chrono::steady_clock::time_point minute_start_;
  int lines_this_minute_ = 0;
};

class InboundPeerConnection final : public PeerWire::Owner {
 public:
  // `on_closed` is called when the connection has ended. The callback may schedule the destruction of this
  // object, but must not destroy the object directly.
  InboundPeerConnection(PeerContext& context, InboundProblemLog& log, std::function<void()> on_closed)
      : context_(context), log_(log), on_closed_(std::move(on_closed)) {}
  ~InboundPeerConnection() override;
  InboundPeerConnection(const InboundPeerConnection&) = delete;
  InboundPeerConnection& operator=(const InboundPeerConnection&) = delete;

  // Must be called before the wire delivers its first frame.
  void set_wire(std::shared_ptr<PeerWire> wire) { wire_ = std::move(wire); }
  // Records the fingerprint of the CA that issued the peer's certificate.
  void set_peer_ca(std::string fingerprint) { peer_ca_ = std::move(fingerprint); }
  void send_hello();
  void close_if_ca_is_retired();
  // Closes the connection if the peer has not sent an acceptable Hello by now.
  void on_handshake_timeout();

  // The following methods implement PeerWire::Owner.
  void on_frame(std::string_view frame) override;
  void on_partial_frame() override;
  void on_writable() override {}
  void on_end(const WireEndReason& end) override;

 private:
  // Both methods return the reason for rejecting the connection, or nullopt if the input was accepted.
  [[nodiscard]] std::optional<std::string> process_frame(std::string_view frame);
  [[nodiscard]] std::optional<std::string> process_hello(const node::Hello& hello);

  PeerContext& context_;
  InboundProblemLog& log_;
  const std::function<void()> on_closed_;
  std::shared_ptr<PeerWire> wire_;
  std::string peer_ca_;  // The fingerprint of the CA that signed the peer's certificate. Empty without TLS.
  std::optional<node::PeerIdentity> sender_;  // Nullopt until a Hello from the peer has been accepted.
};

}  // namespace parley::gateway
