// FrameWire: frames over TCP (docs/architecture.md): a greeting, then each frame with its length
// and its kind in front. Private to gateway. Owned by: whoever speaks on it, and whatever waits for its
// socket. The loop's thread alone.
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

#include "gateway/loop.h"
#include "gateway/peer_wire.h"
#include "gateway/socket.h"

namespace parley::gateway {

// The first bytes of both ends.
inline constexpr std::string_view kNodeGreeting = "PARLEY NODE 1\r\n";

struct WirePace {
  std::chrono::milliseconds ask_after{2'000};  // that nothing was heard
  std::chrono::milliseconds answer_within{3'000};
};

// Silence: whether the other end still says something. It is looked at now and then, and counts the looks,
// not the time: whoever was kept from reading does not take the other end for silent.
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
  std::int64_t looks_ = 0;  // since something was heard
};

class FrameWire final : public PeerWire, public std::enable_shared_from_this<FrameWire> {
 public:
  // `scratch`: what is read now; nobody keeps it.
  FrameWire(Loop& loop, std::unique_ptr<Socket> socket, std::span<char> scratch, WirePace pace, Owner& owner);
  ~FrameWire() override;
  FrameWire(const FrameWire&) = delete;
  FrameWire& operator=(const FrameWire&) = delete;

  // `first`: what has come already.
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
  void touch();
  void flush();
  void wait_readable();
  void on_readable();
  void take_bytes(std::string_view bytes);
  // How many of them make sense; nothing: they are not a node's, and it has ended.
  [[nodiscard]] std::optional<std::size_t> take_greeting(std::string_view bytes);
  [[nodiscard]] std::size_t take_frame(std::string_view bytes);
  void look_at_time();
  void end(const WireEnd& end);

  Loop& loop_;
  std::unique_ptr<Socket> socket_;  // none: closed
  const std::span<char> scratch_;
  Silence silence_;
  Owner* owner_;    // none: it hears nothing more
  std::string in_;  // of a frame that is not all there
  std::string out_;
  std::size_t written_bytes_ = 0;
  bool is_greeted_ = false;
  bool is_touched_ = false;
  bool is_blocked_ = false;  // the socket takes nothing now
  bool was_full_ = false;
  bool ends_when_written_ = false;
  bool is_trusted_ = false;
  bool has_come_much_ = false;  // since the last look: the other end is told that this one reads
};

// All that a node hears that comes to an address of clients.
[[nodiscard]] std::string not_for_nodes();
// And one that comes in clear where that is not taken.
[[nodiscard]] std::string only_over_tls();

}  // namespace parley::gateway
