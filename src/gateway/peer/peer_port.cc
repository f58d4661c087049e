#include "gateway/peer/peer_port.h"

#include <utility>

#include "gateway/legacy_grpc_peer/grpc_peer_wire.h"
#include "gateway/peer_wire/frame_wire.h"
#include "gateway/rpc/dialect.h"
#include "gateway/rpc/grpc_protocol.h"
#include "gateway/rpc/message_codec.h"
#include "service/outbox.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kPeerPortResponseBudgetBytes = 16UL * 1024 * 1024;
// This limit is far above the number of nodes in a cluster, because connections that have not passed
// admission count too.
constexpr std::size_t kMaxInboundConnections = 1'000;
// The most Hellos that may wait on one gRPC peer stream for the peer to read them.
constexpr std::size_t kMaxQueuedHellos = 1'024;

base::Error peer_port_error() {
  return base::refused(base::Code::unimplemented, "PEER_PORT",
                       "This is the node's --peer address, which is only for other nodes. Clients must use "
                       "its --client or --http address.");
}

}  // namespace

PeerPort::PeerPort(PeerContext& context)
    : context_(context),
      listener_(
          *context.loop, *this,
          {.limits = {},
           .response_budget = std::make_shared<service::ResponseBudget>(kPeerPortResponseBudgetBytes),
           .on_peer = [this](std::unique_ptr<Socket> socket,
                             std::string_view first_bytes) { accept_peer(std::move(socket), first_bytes); },
           .tls_policy = context.options.tls_policy}) {}

PeerPort::~PeerPort() = default;

void PeerPort::accept_peer(std::unique_ptr<Socket> socket, std::string_view first_bytes) {
  // Reject the peer if its certificate comes from a retired CA. A CA rotation may have retired that CA while
  // the TLS handshake was in progress.
  std::string peer_ca = socket->tls() != nullptr ? socket->tls()->peer_ca_fingerprint() : std::string();
  const auto peer = context_.is_retired_ca(peer_ca) ? nullptr : add_connection();
  if (!peer) {
    return;
  }
  const auto wire = std::make_shared<FrameWire>(*context_.loop, std::move(socket), context_.scratch,
                                                context_.keepalive_options(), *peer);
  peer->set_peer_ca(std::move(peer_ca));
  peer->set_wire(wire);
  wire->start(first_bytes);
}

std::shared_ptr<InboundPeerConnection> PeerPort::add_connection() {
  if (connections_.size() >= kMaxInboundConnections) {
    return nullptr;
  }
  const auto id = next_connection_id_++;
  auto peer = std::make_shared<InboundPeerConnection>(
      context_, log_, [this, id] { context_.loop->post([this, id] { connections_.erase(id); }); });
  connections_.emplace(id, peer);
  context_.loop->post_after(context_.options.handshake_timeout, [weak = std::weak_ptr(peer)] {
    if (const auto waiting = weak.lock()) {
      waiting->on_handshake_timeout();
    }
  });
  return peer;
}

void PeerPort::send_hello() {
  for (const auto& [id, peer] : connections_) {
    peer->send_hello();
  }
}

void PeerPort::close_connections_of_retired_ca() {
  for (const auto& [id, peer] : connections_) {
    peer->close_if_ca_is_retired();
  }
}

void PeerPort::close() {
  listener_.drain([] {});
  listener_.close_all();
  connections_.clear();
}

void PeerPort::handle(const std::shared_ptr<Exchange>& exchange, Request request) {
  exchange->respond(make_rejection(request, 404, peer_port_error()));
}

std::shared_ptr<MessageReceiver> PeerPort::open_message_stream(const std::shared_ptr<Exchange>& exchange,
                                                               const Request& head) {
  const auto peer = head.path == kPeerStreamPath ? add_connection() : nullptr;
  if (!peer) {
    exchange->respond(make_rejection(head, 404, peer_port_error()));
    return nullptr;
  }
  const auto out = open_outbox(exchange, context_.loop, kMaxQueuedHellos, kPeerPortResponseBudgetBytes);
  StreamStart stream_start{
      .head = {},
      .outbox = out,
      .encode =
          [](const std::string& message) {
            return std::make_shared<const std::string>(to_http_chunk(envelope(0, message)));
          },
      .encode_end =
          [](const base::Error& status) { return StreamEnd{nullptr, grpc_status_trailers(status)}; },
      .deadline = {}};
  stream_start.head.add("Content-Type", "application/grpc");
  stream_start.head.has_browser_headers = false;
  exchange->begin_stream(std::move(stream_start));
  const auto wire = std::make_shared<InboundGrpcWire>(out);
  wire->start(*peer);
  peer->set_wire(wire);
  return wire;
}

// A gRPC client gets UNIMPLEMENTED without details, which is how any gRPC server responds to an unknown
// method. The client can thus distinguish an address that does not serve the API from a call that the API has
// rejected.
Response PeerPort::make_rejection(const Request& head, unsigned status, const base::Error& error) {
  return rejection_response(head, status,
                            is_native_grpc(head) ? base::Error{.code = base::Code::unimplemented} : error);
}

}  // namespace parley::gateway
