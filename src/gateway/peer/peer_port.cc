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

constexpr std::size_t kAnswerBytes = 16UL * 1024 * 1024;
// Far more than a cluster has nodes, because connections that have not passed admission count too.
constexpr std::size_t kMaxPeers = 1'000;
constexpr std::size_t kMaxHellos = 1'024;  // Hellos that may wait unread on one gRPC peer stream.

base::Error not_for_clients() {
  return base::refused(base::Code::unimplemented, "PEER_PORT",
                       "Only nodes speak at this address, which is that of --peer; clients take that of "
                       "--client or --http.");
}

}  // namespace

PeerPort::PeerPort(PeerContext& context)
    : context_(context),
      doorway_(*context.loop, *this,
               {.limits = {},
                .answers = std::make_shared<service::AnswerBudget>(kAnswerBytes),
                .on_node =
                    [this](std::unique_ptr<Socket> socket, std::string_view first) {
                      if (const auto peer = add_peer()) {
                        const auto wire = std::make_shared<FrameWire>(
                            *context_.loop, std::move(socket), context_.scratch, context_.pace(), *peer);
                        peer->use(wire);
                        wire->start(first);
                      }
                    },
                .encryption = context.options.encryption}) {}

PeerPort::~PeerPort() = default;

std::shared_ptr<AcceptedPeer> PeerPort::add_peer() {
  if (peers_.size() >= kMaxPeers) {
    return nullptr;
  }
  const auto id = next_peer_++;
  auto peer = std::make_shared<AcceptedPeer>(
      context_, log_, [this, id] { context_.loop->post([this, id] { peers_.erase(id); }); });
  peers_.emplace(id, peer);
  context_.loop->post_after(context_.options.handshake_timeout, [weak = std::weak_ptr(peer)] {
    if (const auto waiting = weak.lock()) {
      waiting->on_handshake_over();
    }
  });
  return peer;
}

void PeerPort::send_hello() {
  for (const auto& [id, peer] : peers_) {
    peer->send_hello();
  }
}

void PeerPort::close() {
  doorway_.drain([] {});
  doorway_.close_all();
  peers_.clear();
}

void PeerPort::handle(const std::shared_ptr<Exchange>& exchange, Request request) {
  exchange->respond(refusal(request, 404, not_for_clients()));
}

std::shared_ptr<Listener> PeerPort::listen(const std::shared_ptr<Exchange>& exchange, const Request& head) {
  const auto peer = head.path == kPeerStreamPath ? add_peer() : nullptr;
  if (!peer) {
    exchange->respond(refusal(head, 404, not_for_clients()));
    return nullptr;
  }
  const auto out = open_outbox(exchange, context_.loop, kMaxHellos, kAnswerBytes);
  StreamStart start{.head = {},
                    .outbox = out,
                    .encode =
                        [](const std::string& message) {
                          return std::make_shared<const std::string>(as_chunk(envelope(0, message)));
                        },
                    .encode_end = [](const base::Error& why) { return StreamEnd{nullptr, grpc_status(why)}; },
                    .deadline = {}};
  start.head.add("Content-Type", "application/grpc");
  start.head.is_for_browsers = false;
  exchange->begin_stream(std::move(start));
  const auto wire = std::make_shared<AcceptedGrpcWire>(out);
  wire->start(*peer);
  peer->use(wire);
  return wire;
}

// A gRPC client gets UNIMPLEMENTED without details, as any gRPC server responds to an unknown method. That
// lets a client distinguish an address that does not serve the API from a call that was rejected.
Response PeerPort::refusal(const Request& head, unsigned status, const base::Error& error) {
  return refusal_of(head, status,
                    is_for_programs(head) ? base::Error{.code = base::Code::unimplemented} : error);
}

}  // namespace parley::gateway
