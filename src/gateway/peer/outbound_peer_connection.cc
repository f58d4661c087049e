#include "gateway/peer/outbound_peer_connection.h"

#include <utility>
#include <variant>

#include "base/net/tcp_connect.h"
#include "gateway/legacy_grpc_peer/grpc_peer_wire.h"
#include "gateway/peer_wire/frame_wire.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {

Dial::Dial(PeerContext& context, std::shared_ptr<PeerLink> link, std::string address, std::string host,
           std::uint16_t port)
    : context_(context),
      link_(std::move(link)),
      address_(std::move(address)),
      host_(std::move(host)),
      port_(port),
      speaks_tls_(context.options.encryption.is_demanded()) {}

Dial::~Dial() {
  if (wire_) {
    wire_->close();
  }
}

void Dial::begin() {
  context_.loop->post_after(context_.options.handshake_timeout, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_handshake_over();
    }
  });
  connect();
}

void Dial::connect() {
  const int socket = base::begin_to_connect(host_, port_);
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

void Dial::on_connected() {
  if (!link_ || !connecting_) {
    return;
  }
  if (!connecting_->is_connected()) {
    connecting_.reset();
    end({});
    return;
  }
  if (speaks_tls_) {
    connecting_->dial_tls(context_.options.encryption.keyring->for_peers());
    shake_hands();
  } else {
    greet();
  }
}

void Dial::shake_hands() {
  const auto again = [weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && self->connecting_) {
      self->shake_hands();
    }
  };
  switch (connecting_->tls()->shake_hands()) {
    case tls::Handshake::done:
      return greet();
    case tls::Handshake::wants_to_read:
      return connecting_->when_readable(again);
    case tls::Handshake::wants_to_write:
      return connecting_->when_writable(again);
    case tls::Handshake::failed:
      if (const tls::Failure& failure = *connecting_->tls()->failure();
          failure.kind != tls::Failure::Kind::gone) {
        context_.tell_once(link_->as_named(address_) + failure.why);
      }
      return end({});
  }
}

void Dial::greet() {
  if (speaks_grpc_) {
    wire_ = dial_by_grpc(*context_.loop, std::move(connecting_), context_.scratch, context_.pace(), address_,
                         *this);
  } else {
    const auto wire = std::make_shared<FrameWire>(*context_.loop, std::move(connecting_), context_.scratch,
                                                  context_.pace(), *this);
    wire_ = wire;
    wire->start();
  }
  wire_->send(context_.encoded_hello());
}

void Dial::cancel() {
  link_.reset();
  connecting_.reset();
  if (const auto wire = std::exchange(wire_, nullptr)) {
    wire->close();
  }
}

void Dial::pump() {
  while (is_answered_ && wire_ && !wire_->is_full()) {
    const auto messages = link_->queue()->take_frame();
    if (messages.empty()) {
      return;
    }
    wire_->send(node::encode_frame(messages));
  }
}

void Dial::send_hello() {
  if (is_answered_ && wire_) {
    wire_->send(context_.encoded_hello());
  }
}

void Dial::on_frame(std::string_view frame) {
  const auto self = shared_from_this();
  const auto messages = node::decode_frame(frame);
  if (!messages) {
    context_.tell_once(link_->as_named(address_) + "what it says cannot be read: " + messages.error());
    end({});
    return;
  }
  for (const auto& message : *messages) {
    const auto* hello = std::get_if<node::Hello>(&message);  // The accepting side sends only Hellos.
    if (hello == nullptr || !wire_->may_be(hello->self.id) || !link_->on_answer(*hello)) {
      end({});
      return;
    }
    is_answered_ = true;
  }
  pump();
}

void Dial::on_end(const WireEnd& end) {
  const auto self = shared_from_this();
  wire_.reset();
  const bool is_first_way = !speaks_grpc_ && !speaks_tls_ && !is_answered_;
  if (is_first_way && end.wants_tls && context_.options.encryption.keyring) {
    speaks_tls_ = true;
    connect();
  } else if (is_first_way && end.is_older) {
    speaks_grpc_ = true;
    connect();
  } else {
    this->end(end);
  }
}

void Dial::on_handshake_over() {
  if (!is_answered_) {
    end({});
  }
}

void Dial::tell_slip(const PeerLink& link) {
  context_.tell_once(link.as_named(address_) + "clients are served there; " + std::string(link.flag()) +
                     " needs the address of its --peer, usually port 7701");
}

void Dial::end(const WireEnd& end) {
  const auto link = std::exchange(link_, nullptr);
  if (!link) {
    return;
  }
  if (!is_answered_ && end.is_slip) {
    tell_slip(*link);
  }
  cancel();
  link->on_dial_ended(is_answered_ && end.refusal.empty(), end.is_silent, end.refusal);
}

}  // namespace parley::gateway
