#include "gateway/peer/inbound_peer_connection.h"

#include <utility>
#include <variant>
#include <vector>

#include "node/peer/peer_codec.h"

namespace parley::gateway {

void StrangerLog::tell(PeerContext& context, const PeerLogLine& line) {
  constexpr int kMostInAMinute = 100;
  const auto now = std::chrono::steady_clock::now();
  if (now - minute_began_ >= std::chrono::minutes(1)) {
    minute_began_ = now;
    told_in_minute_ = 0;
  }
  if (told_in_minute_ < kMostInAMinute && !context.told.contains(line.text)) {
    ++told_in_minute_;
    context.log_once(line);
  }
}

AcceptedPeer::~AcceptedPeer() {
  if (wire_) {
    wire_->close();
  }
}

void AcceptedPeer::send_hello() {
  if (from_ && wire_) {
    wire_->send(context_.encoded_hello());
  }
}

void AcceptedPeer::on_handshake_over() {
  if (!from_ && wire_) {
    std::exchange(wire_, nullptr)->close();
    gone_();
  }
}

void AcceptedPeer::on_frame(std::string_view frame) {
  if (!wire_ || context_.stopping) {
    return;
  }
  if (const auto why = take_frame(frame)) {
    wire_->refuse(*why);
  }
}

void AcceptedPeer::on_part() {
  if (from_ && !context_.stopping) {
    // An empty batch shows the node that the peer is alive while a large frame is still arriving.
    context_.handler->on_messages(*from_, {});
  }
}

void AcceptedPeer::on_end(const WireEnd& /*end*/) {
  if (std::exchange(wire_, nullptr)) {
    gone_();
  }
}

std::optional<std::string> AcceptedPeer::take_frame(std::string_view frame) {
  auto messages = node::decode_frame(frame);
  if (!messages) {
    log_.tell(context_, {.text = "a frame on the peer port cannot be read: " + messages.error()});
    return "the frame cannot be read: " + messages.error();
  }
  std::vector<node::PeerMessage> said;
  said.reserve(messages->size());
  for (auto& message : *messages) {
    if (const auto* hello = std::get_if<node::Hello>(&message)) {
      if (auto why = take_hello(*hello)) {
        return why;
      }
    } else if (from_) {
      said.push_back(std::move(message));
    } else {
      return "a connection begins with a Hello";
    }
  }
  if (!said.empty()) {
    context_.handler->on_messages(*from_, std::move(said));
  }
  return std::nullopt;
}

std::optional<std::string> AcceptedPeer::take_hello(const node::Hello& hello) {
  if (from_ && from_->member != hello.self) {
    return "a connection belongs to one life of one node";
  }
  if (!wire_->may_be(hello.self.id)) {
    return "the certificate is not that of node " + std::to_string(hello.self.id.value());
  }
  if (const auto taken = context_.handler->on_hello(hello); !taken) {
    log_.tell(context_, context_.describe_rejection(hello, hello.peer_address, taken.error()));
    return taken.error();
  }
  if (!from_) {
    from_ = {.member = hello.self, .process = hello.process};
    wire_->trust();
    send_hello();
  }
  return std::nullopt;
}

}  // namespace parley::gateway
