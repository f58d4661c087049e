// AcceptedPeer: a connection that a peer dialled, on which it sends to this node. Private to gateway. Owned
// by: the list of open ones. The loop's thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/peer_context.h"
#include "gateway/peer_wire.h"
#include "node/peer_message.h"

namespace parley::gateway {

// Logs troubles with whoever dials, each once. Strangers could go on for ever: beyond so many in a minute
// nothing is told.
class StrangerLog {
 public:
  void tell(PeerContext& context, const PeerLogLine& line);

 private:
  std::chrono::steady_clock::time_point minute_began_;
  int told_in_minute_ = 0;
};

class AcceptedPeer final : public PeerWire::Owner {
 public:
  // `gone`: it has ended, and may be destroyed soon, but not in that call.
  AcceptedPeer(PeerContext& context, StrangerLog& log, std::function<void()> gone)
      : context_(context), log_(log), gone_(std::move(gone)) {}
  ~AcceptedPeer() override;
  AcceptedPeer(const AcceptedPeer&) = delete;
  AcceptedPeer& operator=(const AcceptedPeer&) = delete;

  // Before anything is heard on it.
  void use(std::shared_ptr<PeerWire> wire) { wire_ = std::move(wire); }
  void send_hello();
  // It has had its time to say who it is.
  void on_handshake_over();

  // PeerWire::Owner
  void on_frame(std::string_view frame) override;
  void on_part() override;
  void on_room() override {}
  void on_end(const WireEnd& end) override;

 private:
  // The error refuses the connection.
  [[nodiscard]] std::optional<std::string> take_frame(std::string_view frame);
  [[nodiscard]] std::optional<std::string> take_hello(const node::Hello& hello);

  PeerContext& context_;
  StrangerLog& log_;
  const std::function<void()> gone_;
  std::shared_ptr<PeerWire> wire_;
  std::optional<node::Speaker> from_;  // who said so in its Hello
};

}  // namespace parley::gateway
