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
inline constexpr std::string_view kNodeGreeting = "PARLEY NODE 1\r\n";

struct WirePace {
  std::chrono::milliseconds ask_after{2'000};      // Time without input before a ping is sent.
  std::chrono::milliseconds answer_within{3'000};  // Further time before the connection is closed.
};

// Decides when to ping the other end of a connection, and when to consider it dead. The owner calls tick()
// every interval(). The monitor counts ticks instead of elapsed time, so a stall of this node's own thread
// does not make the other end look dead.
class Silence {
 public:
  explicit Silence(WirePace pace)
      : interval_(std::max(std::min(pace.ask_after, pace.answer_within) / 4, std::chrono::milliseconds(1))),
        ask_at_(pace.ask_after / interval_),
        end_at_((pace.ask_after + pace.answer_within) / interval_) {}

  [[nodiscard]] std::chrono::milliseconds interval() const { return interval_; }
  void heard() { looks_ = 0; }
  enum class Verdict : std::uint8_t { lives, ask, silent };
  [[nodiscard]] Verdict look() {
    ++looks_;
    if (looks_ > end_at_) {
      return Verdict::silent;
    }
    return looks_ == ask_at_ ? Verdict::ask : Verdict::lives;
  }

 private:
  std::chrono::milliseconds interval_;
  std::int64_t ask_at_;
  std::int64_t end_at_;
  std::int64_t looks_ = 0;  // Ticks since the last input.
};

class FrameWire final : public PeerWire, public std::enable_shared_from_this<FrameWire> {
 public:
  // `scratch` is a read buffer that several wires share. Its content is not kept between reads.
  FrameWire(Loop& loop, std::unique_ptr<Socket> socket, std::span<char> scratch, WirePace pace, Owner& owner);
  ~FrameWire() override;
  FrameWire(const FrameWire&) = delete;
  FrameWire& operator=(const FrameWire&) = delete;

  // `first_bytes` holds any input that the caller has already read from the socket.
  void start(std::string_view first = {});

  // PeerWire
  void send(std::string frame) override;
  [[nodiscard]] bool is_full() const override;
  void trust() override { is_trusted_ = true; }
  [[nodiscard]] bool may_be(base::NodeId node) const override;
  void refuse(const std::string& why) override;
  void close() override;

 private:
  void put(std::uint8_t kind, std::string_view content);
  // Schedules one flush() for the end of the loop iteration, so that frames are written together.
  void touch();
  void flush();
  void wait_readable();
  void on_readable();
  void take_bytes(std::string_view bytes);
  // Returns the number of bytes consumed, which is 0 while the preface is incomplete. If the bytes belong to
  // another protocol, ends the connection and returns nullopt.
  [[nodiscard]] std::optional<std::size_t> take_greeting(std::string_view bytes);
  // Handles the first frame in `bytes` and returns its size. Returns 0 if it is incomplete or too large.
  [[nodiscard]] std::size_t take_frame(std::string_view bytes);
  void look_at_time();
  void end(const WireEnd& end);

  Loop& loop_;
  std::unique_ptr<Socket> socket_;  // Null once closed.
  const std::span<char> scratch_;
  Silence silence_;
  Owner* owner_;    // Null once the owner must receive no more callbacks.
  std::string in_;  // The start of an incomplete frame.
  std::string out_;
  std::size_t written_bytes_ = 0;
  bool is_greeted_ = false;
  bool is_touched_ = false;
  bool is_blocked_ = false;  // True while waiting for the socket to become writable.
  bool was_full_ = false;
  bool ends_when_written_ = false;
  bool is_trusted_ = false;
  // True if more than pings and pongs arrived since the last unsolicited pong. See on_keepalive_tick().
  bool has_come_much_ = false;
};

// Returns the complete reply to a peer that has connected to a client port.
[[nodiscard]] std::string not_for_nodes();
// Returns the complete reply to a peer that has connected in plaintext to a port that requires TLS.
[[nodiscard]] std::string only_over_tls();

}  // namespace parley::gateway
