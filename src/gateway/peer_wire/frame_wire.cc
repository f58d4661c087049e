#include "gateway/peer_wire/frame_wire.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "base/little_endian.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kFrameHeadBytes = 5;         // Four bytes of content length and one byte for the kind.
constexpr std::size_t kMuchBytes = 1024UL * 1024;  // Unsent bytes at which the wire reports that it is full.
constexpr std::size_t kMaxRefusalBytes = 2'000;
constexpr std::size_t kMaxHelloBytes = 64UL * 1024;
constexpr std::size_t kFewBytes = 10;                  // The size of one ping and one pong.
constexpr std::chrono::milliseconds kLastWord{2'000};  // Time for the other end to read a refusal.

// The kinds of frames.
constexpr std::uint8_t kMessages = 0;
constexpr std::uint8_t kRefusal = 1;   // Carries the reason for a rejection, and ends the connection.
constexpr std::uint8_t kQuestion = 2;  // Asks the other end for a pong.
constexpr std::uint8_t kAnswer = 3;
constexpr std::uint8_t kNotForNodes = 4;  // The dialled address is a client port, not a peer port.
constexpr std::uint8_t kOnlyTls = 5;      // The dialled port requires TLS.

constexpr std::string_view kOnlyTlsReason = "it speaks only TLS, for which this node needs --tls";

void append_frame(std::string& out, std::uint8_t kind, std::string_view content) {
  base::append_le(out, static_cast<std::uint32_t>(content.size()));
  out.push_back(static_cast<char>(kind));
  out.append(content);
}

// An HTTP/2 server begins with a SETTINGS frame. The fourth byte of a frame is its type, and SETTINGS is 4.
bool is_http2_settings(std::string_view bytes) { return bytes.size() >= 4 && bytes[0] == 0 && bytes[3] == 4; }

}  // namespace

FrameWire::FrameWire(Loop& loop, std::unique_ptr<Socket> socket, std::span<char> scratch, WirePace pace,
                     Owner& owner)
    : loop_(loop),
      socket_(std::move(socket)),
      scratch_(scratch),
      silence_(pace),
      owner_(&owner),
      out_(kNodeGreeting) {}

FrameWire::~FrameWire() = default;

void FrameWire::start(std::string_view first) {
  touch();
  look_at_time();
  if (!first.empty()) {
    take_bytes(first);
  }
  wait_readable();
}

// ---- Sending ----

void FrameWire::put(std::uint8_t kind, std::string_view content) {
  append_frame(out_, kind, content);
  touch();
}

void FrameWire::send(std::string frame) { put(kMessages, frame); }

bool FrameWire::is_full() const { return out_.size() - written_bytes_ >= kMuchBytes; }

bool FrameWire::may_be(base::NodeId node) const {
  if (!socket_ || socket_->tls() == nullptr) {
    return socket_ != nullptr;
  }
  const auto certificate = socket_->tls()->other();
  return certificate && !node.is_none() && certificate->node == node;
}

void FrameWire::refuse(const std::string& why) {
  put(kRefusal, std::string_view(why).substr(0, kMaxRefusalBytes));
  ends_when_written_ = true;
  loop_.post_after(kLastWord, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->end({});
    }
  });
}

void FrameWire::close() {
  owner_ = nullptr;
  if (socket_) {
    socket_->close();
    socket_.reset();
  }
}

void FrameWire::touch() {
  if (!std::exchange(is_touched_, true)) {
    loop_.at_end_of_turn([self = shared_from_this()] {
      self->is_touched_ = false;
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
    if (written_bytes_ >= kMuchBytes) {
      out_.erase(0, std::exchange(written_bytes_, 0));
    }
    return;
  }
  out_.clear();
  written_bytes_ = 0;
  if (ends_when_written_ && socket_ && !socket_->end_sending()) {
    end({});
  } else if (std::exchange(was_full_, false) && owner_ != nullptr) {
    owner_->on_room();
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
    silence_.heard();
    has_come_much_ = has_come_much_ || got.bytes > kFewBytes;
    if (!ends_when_written_) {
      take_bytes({scratch_.data(), got.bytes});
    }
  }
  wait_readable();
}

void FrameWire::take_bytes(std::string_view bytes) {
  const auto self = shared_from_this();  // The owner may release this wire during a callback.
  const bool is_rest = !in_.empty();
  if (is_rest) {
    in_.append(bytes);
    bytes = in_;
  }
  std::size_t taken_bytes = 0;
  if (!is_greeted_) {
    const auto greeting_bytes = take_greeting(bytes);
    if (!greeting_bytes) {
      return;
    }
    taken_bytes = *greeting_bytes;
  }
  while (is_greeted_ && socket_ && !ends_when_written_) {
    const std::size_t frame_bytes = take_frame(bytes.substr(taken_bytes));
    if (frame_bytes == 0) {
      break;
    }
    taken_bytes += frame_bytes;
  }
  if (taken_bytes == 0 && owner_ != nullptr) {
    owner_->on_part();
  }
  if (!is_rest) {
    in_.assign(bytes.substr(taken_bytes));
  } else if (taken_bytes == in_.size()) {
    in_ = std::string();  // The buffer may have grown large.
  } else {
    in_.erase(0, taken_bytes);
  }
}

std::optional<std::size_t> FrameWire::take_greeting(std::string_view bytes) {
  const std::size_t size_bytes = std::min(bytes.size(), kNodeGreeting.size());
  if (bytes.substr(0, size_bytes) == kNodeGreeting.substr(0, size_bytes)) {
    is_greeted_ = size_bytes == kNodeGreeting.size();
    return is_greeted_ ? size_bytes : 0;
  }
  if (bytes.size() < 4) {
    return 0;  // Too few bytes to identify the other protocol.
  }
  end({.is_slip = bytes.starts_with("HTTP/"), .is_older = is_http2_settings(bytes)});
  return std::nullopt;
}

std::size_t FrameWire::take_frame(std::string_view bytes) {
  if (bytes.size() < kFrameHeadBytes) {
    return 0;
  }
  const std::size_t size_bytes = base::read_le<std::uint32_t>(bytes, 0);
  if (size_bytes > (is_trusted_ ? node::kMaxFrame_bytes : kMaxHelloBytes)) {
    end({});  // A well-behaved peer never sends a frame this large.
    return 0;
  }
  if (bytes.size() < kFrameHeadBytes + size_bytes) {
    return 0;
  }
  const std::string_view content = bytes.substr(kFrameHeadBytes, size_bytes);
  switch (static_cast<std::uint8_t>(bytes[kFrameHeadBytes - 1])) {
    case kMessages:
      if (owner_ != nullptr) {
        owner_->on_frame(content);
      }
      break;
    case kRefusal:
      end({.refusal = std::string(content.substr(0, kMaxRefusalBytes))});
      break;
    case kNotForNodes:
      end({.is_slip = true});
      break;
    case kOnlyTls:
      end({.refusal = std::string(kOnlyTlsReason), .wants_tls = true});
      break;
    case kQuestion:
      put(kAnswer, {});
      break;
    default:
      break;  // A pong needs no action. Kinds that a later release adds are ignored.
  }
  return kFrameHeadBytes + size_bytes;
}

// ---- Keepalive and closing ----

void FrameWire::look_at_time() {
  if (!socket_) {
    return;
  }
  const auto verdict = silence_.look();
  if (verdict == Silence::Verdict::silent) {
    end({.is_silent = true});
    return;
  }
  if (is_greeted_ && verdict == Silence::Verdict::ask) {
    put(kQuestion, {});
  } else if (std::exchange(has_come_much_, false)) {
    // Send an unsolicited pong while data is arriving. The peer's ping may be queued behind a large backlog,
    // and the peer would time out before this end reads the ping.
    put(kAnswer, {});
  }
  loop_.post_after(silence_.interval(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->look_at_time();
    }
  });
}

void FrameWire::end(const WireEnd& end) {
  auto* const owner = std::exchange(owner_, nullptr);
  close();
  if (owner != nullptr) {
    owner->on_end(end);
  }
}

std::string only_over_tls() {
  std::string bytes(kNodeGreeting);
  append_frame(bytes, kOnlyTls, {});
  append_frame(bytes, kRefusal, kOnlyTlsReason);  // For releases that do not know kTlsRequiredFrame.
  return bytes;
}

std::string not_for_nodes() {
  std::string bytes(kNodeGreeting);
  append_frame(bytes, kNotForNodes, {});
  return bytes;
}

}  // namespace parley::gateway
