// FrameWire implements the peer protocol on a TCP or TLS socket (docs/architecture.md). Each end first sends
// kPeerPreface. Every frame after that consists of a four-byte little-endian content length, one byte for the
// frame's kind, and the content. Ping frames detect a dead connection.
//
// A FrameWire is kept alive by its owner and by pending waits on its socket. Used only on the network thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "gateway/net/event_loop.h"
#include "gateway/net/socket.h"
#include "gateway/peer_wire/peer_wire.h"

namespace parley::gateway {

// The first bytes that each end of a peer connection sends.
inline constexpr std::string_view kPeerPreface = "PARLEY NODE 1\r\n";

struct KeepaliveOptions {
  std::chrono::milliseconds ping_after{2'000};  // Time without input before a ping is sent.
  // Time without input after that ping before the connection is closed.
  std::chrono::milliseconds ping_timeout{3'000};
};

// Decides when to ping the other end of a connection, and when to consider it dead. The owner calls tick()
// every interval(). The monitor counts ticks instead of elapsed time, so a stall of this node's own thread
// does not make the other end look dead.
class KeepaliveMonitor {
 public:
  explicit KeepaliveMonitor(KeepaliveOptions keepalive)
      : interval_(std::max(std::min(keepalive.ping_after, keepalive.ping_timeout) / 4,
                           std::chrono::milliseconds(1))),
        ping_at_tick_(keepalive.ping_after / interval_),
        timeout_at_tick_((keepalive.ping_after + keepalive.ping_timeout) / interval_) {}

  [[nodiscard]] std::chrono::milliseconds interval() const { return interval_; }
  void on_input() { idle_ticks_ = 0; }
  enum class Verdict : std::uint8_t { alive, send_ping, timed_out };
  [[nodiscard]] Verdict tick() {
    ++idle_ticks_;
    if (idle_ticks_ > timeout_at_tick_) {
      return Verdict::timed_out;
    }
    return idle_ticks_ == ping_at_tick_ ? Verdict::send_ping : Verdict::alive;
  }

 private:
  std::chrono::milliseconds interval_;
  std::int64_t ping_at_tick_;
  std::int64_t timeout_at_tick_;
  std::int64_t idle_ticks_ = 0;  // Ticks since the last input.
};

class FrameWire final : public PeerWire, public std::enable_shared_from_this<FrameWire> {
 public:
  // `scratch` is a read buffer that several wires share. Its content is not kept between reads.
  FrameWire(EventLoop& loop, std::unique_ptr<Socket> socket, std::span<char> scratch,
            KeepaliveOptions keepalive, Owner& owner);
  ~FrameWire() override;
  FrameWire(const FrameWire&) = delete;
  FrameWire& operator=(const FrameWire&) = delete;

  // `first_bytes` holds any input that the caller has already read from the socket.
  void start(std::string_view first_bytes = {});

  // The following methods implement PeerWire.
  void send(std::string frame) override;
  [[nodiscard]] bool is_full() const override;
  void allow_large_frames() override { allows_large_frames_ = true; }
  [[nodiscard]] bool certificate_allows(base::NodeId node) const override;
  void refuse(const std::string& reason) override;
  void finish() override;
  void close() override;

 private:
  void queue_frame(std::uint8_t kind, std::string_view content);
  // Schedules one flush() for the end of the loop iteration, so that frames are written together.
  void schedule_flush();
  void flush();
  void wait_readable();
  void on_readable();
  void process_input(std::string_view bytes);
  // Returns the number of bytes consumed, which is 0 while the preface is incomplete. If the bytes belong to
  // another protocol, ends the connection and returns nullopt.
  [[nodiscard]] std::optional<std::size_t> parse_preface(std::string_view bytes);
  // Handles the first frame in `bytes` and returns its size. Returns 0 if it is incomplete or too large.
  [[nodiscard]] std::size_t parse_frame(std::string_view bytes);
  void on_keepalive_tick();
  void end(const WireEndReason& end);

  EventLoop& loop_;
  std::unique_ptr<Socket> socket_;  // Null once closed.
  const std::span<char> scratch_;
  KeepaliveMonitor keepalive_;
  Owner* owner_;    // Null once the owner must receive no more callbacks.
  std::string in_;  // The start of an incomplete frame.
  std::string out_;
  std::size_t written_bytes_ = 0;
  bool has_preface_ = false;
  bool is_flush_scheduled_ = false;
  bool is_blocked_ = false;  // True while waiting for the socket to become writable.
  bool was_full_ = false;
  bool close_after_flush_ = false;
  bool allows_large_frames_ = false;
  // True if a recent read from the socket returned more bytes than one ping and one pong, which suggests that
  // the peer is sending data. A ping from the peer may be queued behind that data, and the peer could time
  // out while it waits for the pong. To prevent that, on_keepalive_tick() sends an unsolicited pong, and then
  // clears this flag.
  bool has_received_data_ = false;
};

// Returns the complete reply to a peer that has connected to a client port.
[[nodiscard]] std::string client_port_reply();
// Returns the complete reply to a peer that has connected in plaintext to a port that requires TLS.
[[nodiscard]] std::string tls_required_reply();

}  // namespace parley::gateway
