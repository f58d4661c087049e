#include "gateway/peer/outbound_peer_connection.h"

#include <utility>
#include <variant>

#include "base/net/tcp_connect.h"
#include "gateway/legacy_grpc_peer/grpc_peer_wire.h"
#include "gateway/peer_wire/frame_wire.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {

OutboundPeerConnection::OutboundPeerConnection(PeerContext& context, std::shared_ptr<PeerLink> link,
                                               std::string address, std::string host, std::uint16_t port)
    : context_(context),
      link_(std::move(link)),
      address_(std::move(address)),
      host_(std::move(host)),
      port_(port),
      uses_tls_(context.options.tls_policy.requires_tls()) {}

OutboundPeerConnection::~OutboundPeerConnection() {
  if (wire_) {
    wire_->close();
  }
}

void OutboundPeerConnection::start() {
  context_.loop->post_after(context_.options.handshake_timeout, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_handshake_timeout();
    }
  });
  connect();
}

void OutboundPeerConnection::connect() {
  const int socket = base::start_connect(host_, port_);
  if (socket < 0) {
    // Report the failure in a later task, because the caller is still setting up this attempt.
    context_.loop->post([self = shared_from_this()] { self->end({}); });
    return;
  }
  connecting_ = std::make_unique<Socket>(*context_.loop, socket);
  connecting_->when_writable([weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_connected();
    }
  });
}

void OutboundPeerConnection::on_connected() {
  if (!link_ || !connecting_) {
    return;
  }
  if (!connecting_->is_connected()) {
    connecting_.reset();
    end({});
    return;
  }
  if (uses_tls_) {
    connecting_->connect_tls(context_.options.tls_policy.certificate_manager->for_peers());
    own_ca_ = connecting_->tls()->own_ca_fingerprint();
    continue_tls_handshake();
  } else {
    open_wire();
  }
}

void OutboundPeerConnection::continue_tls_handshake() {
  const auto resume = [weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && self->connecting_) {
      self->continue_tls_handshake();
    }
  };
  switch (connecting_->tls()->handshake()) {
    case tls::Handshake::done:
      // The CA may have been retired during the handshake.
      peer_ca_ = connecting_->tls()->peer_ca_fingerprint();
      return context_.is_retired_ca(peer_ca_) ? end({}) : open_wire();
    case tls::Handshake::wants_to_read:
      return connecting_->when_readable(resume);
    case tls::Handshake::wants_to_write:
      return connecting_->when_writable(resume);
    case tls::Handshake::failed:
      if (const tls::Failure& failure = *connecting_->tls()->failure();
          failure.kind != tls::Failure::Kind::disconnected) {
        const char* const advice =
            failure.kind == tls::Failure::Kind::not_tls ? "; either all nodes must use --tls, or none" : "";
        context_.warn_once(link_->describe_address(address_) + failure.message + advice);
      }
      return end({});
  }
}

void OutboundPeerConnection::open_wire() {
  if (uses_grpc_) {
    wire_ = open_grpc_wire(*context_.loop, std::move(connecting_), context_.scratch,
                           context_.keepalive_options(), address_, *this);
  } else {
    const auto wire = std::make_shared<FrameWire>(*context_.loop, std::move(connecting_), context_.scratch,
                                                  context_.keepalive_options(), *this);
    wire_ = wire;
    wire->start();
  }
  wire_->send(context_.encoded_hello());
  is_sent_hello_outdated_ = false;
}

void OutboundPeerConnection::cancel() {
  link_.reset();
  connecting_.reset();
  if (const auto wire = std::exchange(wire_, nullptr)) {
    wire->close();
  }
}

void OutboundPeerConnection::abort() {
  const auto self = shared_from_this();
  end({});
}

bool OutboundPeerConnection::has_outdated_certificates() const {
  return !own_ca_.empty() &&
         (own_ca_ != context_.options.tls_policy.certificate_manager->cas().current().fingerprint() ||
          context_.is_retired_ca(peer_ca_));
}

std::shared_ptr<OutboundPeerConnection> OutboundPeerConnection::create_replacement() const {
  auto replacement = std::make_shared<OutboundPeerConnection>(context_, link_, address_, host_, port_);
  replacement->role_ = Role::replacement;
  return replacement;
}

void OutboundPeerConnection::take_over() {
  role_ = Role::active;
  send_hello();  // Send the Hello again, in case it has changed since this connection's handshake.
  send_queued();
}

void OutboundPeerConnection::finish() {
  role_ = Role::finishing;
  wire_->finish();
  // End the connection after a timeout if it has not closed by then, because PeerLink sends nothing on the
  // replacement connection until this one has ended.
  context_.loop->post_after(context_.options.handshake_timeout, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->end({});
    }
  });
}

void OutboundPeerConnection::send_queued() {
  while (role_ == Role::active && is_established_ && wire_ && !wire_->is_full()) {
    const auto messages = link_->queue()->take_frame();
    if (messages.empty()) {
      return;
    }
    wire_->send(node::encode_frame(messages));
  }
}

void OutboundPeerConnection::send_hello() {
  is_sent_hello_outdated_ = !is_established_;
  if (is_established_ && wire_) {
    wire_->send(context_.encoded_hello());
  }
}

void OutboundPeerConnection::on_frame(std::string_view frame) {
  const auto self = shared_from_this();
  const auto messages = node::decode_frame(frame);
  if (!messages) {
    context_.warn_once(link_->describe_address(address_) +
                       "its response cannot be decoded: " + messages.error());
    end({});
    return;
  }
  for (const auto& message : *messages) {
    const auto* hello = std::get_if<node::Hello>(&message);  // The accepting side sends only Hellos.
    if (hello == nullptr || !wire_->certificate_allows(hello->self.id) || !link_->on_peer_hello(*hello)) {
      end({});
      return;
    }
    if (!std::exchange(is_established_, true) && role_ == Role::replacement) {
      link_->on_replacement_established();
    }
  }
  if (is_sent_hello_outdated_) {
    send_hello();
  }
  send_queued();
}

void OutboundPeerConnection::on_end(const WireEndReason& end) {
  const auto self = shared_from_this();
  wire_.reset();
  const bool is_first_try = !uses_grpc_ && !uses_tls_ && !is_established_;
  if (is_first_try && end.needs_tls && context_.options.tls_policy.certificate_manager) {
    uses_tls_ = true;
    connect();
  } else if (is_first_try && end.needs_grpc) {
    uses_grpc_ = true;
    connect();
  } else {
    this->end(end);
  }
}

void OutboundPeerConnection::on_handshake_timeout() {
  if (!is_established_) {
    end({});
  }
}

void OutboundPeerConnection::log_client_port_mistake(const PeerLink& link) {
  context_.warn_once(link.describe_address(address_) + "that is a client port; " + std::string(link.flag()) +
                     " needs the node's --peer address, usually port 7701");
}

void OutboundPeerConnection::end(const WireEndReason& end) {
  const auto link = std::exchange(link_, nullptr);
  if (!link) {
    return;
  }
  if (!is_established_ && end.is_client_port) {
    log_client_port_mistake(*link);
  }
  cancel();
  if (role_ == Role::replacement) {
    link->on_replacement_failed();
  } else {
    link->on_connection_ended(is_established_ && end.refusal.empty(), end.timed_out, end.refusal);
  }
}

}  // namespace parley::gateway
