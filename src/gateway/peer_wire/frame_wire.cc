#include "gateway/peer_wire/frame_wire.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "base/little_endian.h"
#include "gateway/net/free_buffer.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kFrameHeaderBytes = 5;  // Four bytes of content length and one byte for the kind.
// The wire reports that it is full once this many bytes are waiting to be sent.
constexpr std::size_t kFullWireBytes = 1024UL * 1024;
// The input buffer holds an incomplete frame until the rest of the frame arrives. When the buffer becomes
// empty, its memory is freed only if its capacity exceeds this limit. Incomplete frames are common under
// load, so a buffer of ordinary size is worth reusing.
constexpr std::size_t kMaxRetainedInputBytes = 1024UL * 1024;
constexpr std::size_t kMaxRefusalBytes = 2'000;
constexpr std::size_t kMaxHelloBytes = 64UL * 1024;
constexpr std::size_t kPingAndPongBytes = 10;               // The size of one ping and one pong.
constexpr std::chrono::milliseconds kRefusalLinger{2'000};  // Time for the other end to read a refusal.

// The kinds of frames.
constexpr std::uint8_t kMessagesFrame = 0;
constexpr std::uint8_t kRefusalFrame = 1;  // Carries the reason for a rejection, and ends the connection.
constexpr std::uint8_t kPingFrame = 2;     // Asks the other end for a pong.
constexpr std::uint8_t kPongFrame = 3;
constexpr std::uint8_t kClientPortFrame = 4;   // The dialled address is a client port, not a peer port.
constexpr std::uint8_t kTlsRequiredFrame = 5;  // The dialled port requires TLS.

constexpr std::string_view kTlsRequiredReason = "it accepts only TLS connections; start this node with --tls";

void append_frame(std::string& out, std::uint8_t kind, std::string_view content) {
  base::append_le(out, static_cast<std::uint32_t>(content.size()));
  out.push_back(static_cast<char>(kind));
  out.append(content);
}

// Returns true if `bytes` look like the SETTINGS frame with which an HTTP/2 server begins. The fourth byte of
// an HTTP/2 frame is its type, and the type of SETTINGS is 4.
bool is_http2_settings(std::string_view bytes) { return bytes.size() >= 4 && bytes[0] == 0 && bytes[3] == 4; }

}  // namespace

FrameWire::FrameWire(EventLoop& loop, std::unique_ptr<Socket> socket, std::span<char> scratch,
                     KeepaliveOptions keepalive, Owner& owner)
    : loop_(loop),
      socket_(std::move(socket)),
      scratch_(scratch),
      keepalive_(keepalive),
      owner_(&owner),
      out_(kPeerPreface) {}

FrameWire::~FrameWire() = default;

void FrameWire::start(std::string_view first_bytes) {
  schedule_flush();
  on_keepalive_tick();
  if (!first_bytes.empty()) {
    process_input(first_bytes);
  }
  wait_readable();
}

// ---- Sending ----

void FrameWire::queue_frame(std::uint8_t kind, std::string_view content) {
  if (close_after_flush_) {
    // The wire is closing, so drop this new frame. Writing to a socket that has been shut down would fail.
    // That failure would end the connection before the other end has read the frames that were queued
    // earlier.
    return;
  }
  append_frame(out_, kind, content);
  schedule_flush();
}

void FrameWire::send(std::string frame) { queue_frame(kMessagesFrame, frame); }

bool FrameWire::is_full() const { return out_.size() - written_bytes_ >= kFullWireBytes; }

bool FrameWire::certificate_allows(base::NodeId node) const {
  if (!socket_ || socket_->tls() == nullptr) {
    return socket_ != nullptr;
  }
  const auto certificate = socket_->tls()->peer_certificate();
  return certificate && !node.is_none() && certificate->node == node;
}

void FrameWire::refuse(const std::string& reason) {
  queue_frame(kRefusalFrame, std::string_view(reason).substr(0, kMaxRefusalBytes));
  close_after_flush_ = true;
  loop_.post_after(kRefusalLinger, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->end({});
    }
  });
}

void FrameWire::finish() {
  close_after_flush_ = true;
  schedule_flush();
}

void FrameWire::close() {
  owner_ = nullptr;
  if (socket_) {
    socket_->close();
    socket_.reset();
  }
}

void FrameWire::schedule_flush() {
  if (!std::exchange(is_flush_scheduled_, true)) {
    loop_.defer([self = shared_from_this()] {
      self->is_flush_scheduled_ = false;
      self->flush();
    });
  }
}

void FrameWire::flush() {
  was_full_ = was_full_ || is_full();
  while (socket_ && !is_blocked_ && written_bytes_ < out_.size()) {
    const std::array<std::string_view, 1> rest = {std::string_view(out_).substr(written_bytes_)};
    const auto written = socket_->write(rest);
    if (written.has_ended) {
      end({});
      return;
    }
    written_bytes_ += written.bytes;
    if (written.bytes == 0) {
      is_blocked_ = true;
      socket_->when_writable([self = shared_from_this()] {
        self->is_blocked_ = false;
        self->flush();
      });
    }
  }
  if (written_bytes_ < out_.size()) {
    if (written_bytes_ >= kFullWireBytes) {
      out_.erase(0, std::exchange(written_bytes_, 0));
    }
    return;
  }
  out_.clear();
  written_bytes_ = 0;
  if (close_after_flush_ && socket_ && !socket_->shutdown_send()) {
    end({});
  } else if (std::exchange(was_full_, false)) {
    // Post the notification instead of calling the owner directly. The owner reacts by sending more data.
    // After a direct call, that data would be flushed in this same loop iteration, and the flush would call
    // the owner again. If the owner had a long backlog and the receiver were fast, this cycle would keep the
    // loop from serving any other socket.
    loop_.post([self = shared_from_this()] {
      if (self->owner_ != nullptr) {
        self->owner_->on_writable();
      }
    });
  }
}

// ---- Receiving ----

void FrameWire::wait_readable() {
  if (socket_) {
    socket_->when_readable([self = shared_from_this()] { self->on_readable(); });
  }
}

void FrameWire::on_readable() {
  if (!socket_) {
    return;
  }
  const auto got = socket_->read(scratch_);
  if (got.has_ended) {
    end({});
    return;
  }
  if (got.bytes > 0) {
    keepalive_.on_input();
    has_received_data_ = has_received_data_ || got.bytes > kPingAndPongBytes;
    if (!close_after_flush_) {
      process_input({scratch_.data(), got.bytes});
    }
  }
  wait_readable();
}

void FrameWire::process_input(std::string_view bytes) {
  const auto self = shared_from_this();  // The owner may release this wire during a callback.
  const bool has_buffered_input = !in_.empty();
  if (has_buffered_input) {
    in_.append(bytes);
    bytes = in_;
  }
  std::size_t consumed_bytes = 0;
  if (!has_preface_) {
    const auto preface_bytes = parse_preface(bytes);
    if (!preface_bytes) {
      return;
    }
    consumed_bytes = *preface_bytes;
  }
  while (has_preface_ && socket_ && !close_after_flush_) {
    const std::size_t frame_bytes = parse_frame(bytes.substr(consumed_bytes));
    if (frame_bytes == 0) {
      break;
    }
    consumed_bytes += frame_bytes;
  }
  if (consumed_bytes == 0 && owner_ != nullptr) {
    owner_->on_partial_frame();
  }
  if (!has_buffered_input) {
    in_.assign(bytes.substr(consumed_bytes));
  } else if (consumed_bytes == in_.size() && in_.capacity() > kMaxRetainedInputBytes) {
    free_buffer(in_);
  } else {
    in_.erase(0, consumed_bytes);
  }
}

std::optional<std::size_t> FrameWire::parse_preface(std::string_view bytes) {
  const std::size_t size_bytes = std::min(bytes.size(), kPeerPreface.size());
  if (bytes.substr(0, size_bytes) == kPeerPreface.substr(0, size_bytes)) {
    has_preface_ = size_bytes == kPeerPreface.size();
    return has_preface_ ? size_bytes : 0;
  }
  if (bytes.size() < 4) {
    // The other end does not speak the peer protocol. Wait for more bytes, to find out what it speaks.
    return 0;
  }
  end({.is_client_port = bytes.starts_with("HTTP/"), .needs_grpc = is_http2_settings(bytes)});
  return std::nullopt;
}

std::size_t FrameWire::parse_frame(std::string_view bytes) {
  if (bytes.size() < kFrameHeaderBytes) {
    return 0;
  }
  const std::size_t size_bytes = base::read_le<std::uint32_t>(bytes, 0);
  if (size_bytes > (allows_large_frames_ ? node::kMaxFrame_bytes : kMaxHelloBytes)) {
    end({});  // A well-behaved peer never sends a frame this large.
    return 0;
  }
  if (bytes.size() < kFrameHeaderBytes + size_bytes) {
    return 0;
  }
  const std::string_view content = bytes.substr(kFrameHeaderBytes, size_bytes);
  switch (static_cast<std::uint8_t>(bytes[kFrameHeaderBytes - 1])) {
    case kMessagesFrame:
      if (owner_ != nullptr) {
        owner_->on_frame(content);
      }
      break;
    case kRefusalFrame:
      end({.refusal = std::string(content.substr(0, kMaxRefusalBytes))});
      break;
    case kClientPortFrame:
      end({.is_client_port = true});
      break;
    case kTlsRequiredFrame:
      end({.refusal = std::string(kTlsRequiredReason), .needs_tls = true});
      break;
    case kPingFrame:
      queue_frame(kPongFrame, {});
      break;
    default:
      break;  // A pong needs no action. Kinds that a later release adds are ignored.
  }
  return kFrameHeaderBytes + size_bytes;
}

// ---- Keepalive and closing ----

void FrameWire::on_keepalive_tick() {
  if (!socket_) {
    return;
  }
  const auto verdict = keepalive_.tick();
  if (verdict == KeepaliveMonitor::Verdict::timed_out) {
    end({.timed_out = true});
    return;
  }
  if (has_preface_ && verdict == KeepaliveMonitor::Verdict::send_ping) {
    queue_frame(kPingFrame, {});
  } else if (std::exchange(has_received_data_, false)) {
    // Send an unsolicited pong while data is arriving. The peer's ping may be queued behind a large backlog.
    // Without this pong, the peer could time out before this end has read and answered the ping.
    queue_frame(kPongFrame, {});
  }
  loop_.post_after(keepalive_.interval(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_keepalive_tick();
    }
  });
}

void FrameWire::end(const WireEndReason& end) {
  auto* const owner = std::exchange(owner_, nullptr);
  close();
  if (owner != nullptr) {
    owner->on_end(end);
  }
}

std::string tls_required_reply() {
  std::string bytes(kPeerPreface);
  append_frame(bytes, kTlsRequiredFrame, {});
  // Older releases do not know kTlsRequiredFrame, so send an ordinary refusal too.
  append_frame(bytes, kRefusalFrame, kTlsRequiredReason);
  return bytes;
}

std::string client_port_reply() {
  std::string bytes(kPeerPreface);
  append_frame(bytes, kClientPortFrame, {});
  return bytes;
}

}  // namespace parley::gateway
