// The peer protocol of releases 0.1.1 and 0.1.2, which carried peer frames in a gRPC stream. It is kept so
// that a cluster on those releases can be upgraded one node at a time. InboundGrpcWire serves a stream that
// such a node has opened, and open_grpc_wire() opens a stream to such a node. Used only on the network
// thread.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "gateway/net/event_loop.h"
#include "gateway/net/socket.h"
#include "gateway/peer_wire/frame_wire.h"
#include "gateway/peer_wire/peer_wire.h"
#include "service/outbox.h"

namespace parley::gateway {

inline constexpr std::string_view kPeerStreamPath = "/parley.internal.v1.PeerService/Stream";

// A gRPC stream that a node of release 0.1.1 or 0.1.2 has opened to this node's HTTP/2 server. The HTTP/2
// stream and the wire's owner share ownership of this object.
class InboundGrpcWire final : public PeerWire, public MessageReceiver {
 public:
  explicit InboundGrpcWire(std::shared_ptr<service::Outbox> out) : out_(std::move(out)) {}

  void start(Owner& owner) { owner_ = &owner; }

  // PeerWire
  void send(std::string frame) override { (void)out_->send(std::move(frame)); }
  // This wire is never full. The peer dialled it, so this node sends only Hellos on it.
  [[nodiscard]] bool is_full() const override { return false; }
  void allow_large_frames() override { allows_large_frames_ = true; }
  void refuse(const std::string& reason) override;
  void close() override;

  // MessageReceiver
  void on_message(std::string_view message) override;
  void on_end() override;
  void on_rejected(const base::Error& reason) override;
  [[nodiscard]] bool is_finished() const override { return owner_ == nullptr || is_refused_; }
  [[nodiscard]] std::size_t max_message_bytes() const override;

 private:
  const std::shared_ptr<service::Outbox> out_;
  Owner* owner_ = nullptr;
  bool allows_large_frames_ = false;
  bool is_refused_ = false;
};

// Opens the peer stream on a connected socket. `host` is the peer's address as configured, and becomes the
// :authority header. `scratch` is a read buffer that several wires share. The caller ends the connection by
// closing the returned wire.
[[nodiscard]] std::shared_ptr<PeerWire> open_grpc_wire(EventLoop& loop, std::unique_ptr<Socket> socket,
                                                       std::span<char> scratch, KeepaliveOptions keepalive,
                                                       const std::string& host, PeerWire::Owner& owner);

}  // namespace parley::gateway
