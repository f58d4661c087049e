#include "gateway/peer/inbound_peer_connection.h"

#include <utility>
#include <variant>
#include <vector>

#include "node/peer/peer_codec.h"

namespace parley::gateway {

void InboundProblemLog::report(PeerContext& context, const PeerLogLine& line) {
  constexpr int kMaxLinesPerMinute = 100;
  const auto now = std::chrono::steady_clock::now();
  if (now - minute_start_ >= std::chrono::minutes(1)) {
    minute_start_ = now;
    lines_this_minute_ = 0;
  }
  if (lines_this_minute_ < kMaxLinesPerMinute && !context.logged_lines.contains(line.text)) {
    ++lines_this_minute_;
    context.log_once(line);
  }
}

InboundPeerConnection::~InboundPeerConnection() {
  if (wire_) {
    wire_->close();
  }
}

void InboundPeerConnection::send_hello() {
  if (sender_ && wire_) {
    wire_->send(context_.encoded_hello());
  }
}

void InboundPeerConnection::close_if_ca_is_retired() {
  if (wire_ && context_.is_retired_ca(peer_ca_)) {
    std::exchange(wire_, nullptr)->close();
    on_closed_();
  }
}

void InboundPeerConnection::on_handshake_timeout() {
  if (!sender_ && wire_) {
    std::exchange(wire_, nullptr)->close();
    on_closed_();
  }
}

void InboundPeerConnection::on_frame(std::string_view frame) {
  if (!wire_ || context_.stopping) {
    return;
  }
  if (const auto rejection = process_frame(frame)) {
    wire_->refuse(*rejection);
  }
}

void InboundPeerConnection::on_partial_frame() {
  if (sender_ && !context_.stopping) {
    // An empty batch shows the node that the peer is alive while a large frame is still arriving.
    context_.handler->on_messages(*sender_, {});
  }
}

void InboundPeerConnection::on_end(const WireEndReason& /*end*/) {
  if (std::exchange(wire_, nullptr)) {
    on_closed_();
  }
}

std::optional<std::string> InboundPeerConnection::process_frame(std::string_view frame) {
  auto messages = node::decode_frame(frame);
  if (!messages) {
    log_.report(context_, {.text = "cannot decode a frame on the peer port: " + messages.error()});
    return "cannot decode the frame: " + messages.error();
  }
  std::vector<node::PeerMessage> received;
  received.reserve(messages->size());
  for (auto& message : *messages) {
    if (const auto* hello = std::get_if<node::Hello>(&message)) {
      if (auto rejection = process_hello(*hello)) {
        return rejection;
      }
    } else if (sender_) {
      received.push_back(std::move(message));
    } else {
      return "a connection must begin with a Hello";
    }
  }
  if (!received.empty()) {
    context_.handler->on_messages(*sender_, std::move(received));
  }
  return std::nullopt;
}

std::optional<std::string> InboundPeerConnection::process_hello(const node::Hello& hello) {
  if (sender_ && sender_->member != hello.self) {
    return "the node id and incarnation must not change during a connection";
  }
  if (!wire_->certificate_allows(hello.self.id)) {
    return "the certificate does not belong to node " + std::to_string(hello.self.id.value());
  }
  if (const auto admitted = context_.admit(hello); !admitted) {
    log_.report(context_, context_.describe_rejection(hello, hello.peer_address, admitted.error()));
    return admitted.error();
  }
  if (!sender_) {
    sender_ = {.member = hello.self, .process_run_id = hello.process_run_id};
    wire_->allow_large_frames();
    send_hello();
  }
  return std::nullopt;
}

}  // namespace parley::gateway
