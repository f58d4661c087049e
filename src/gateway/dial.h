// Dial: one attempt to reach a peer at one address, and the connection that comes of it. Private to gateway.
// Owned by: its link, and what it waits for. The loop's thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "gateway/peer_context.h"
#include "gateway/peer_link.h"
#include "gateway/peer_wire.h"

namespace parley::gateway {

class Dial final : public PeerWire::Owner, public std::enable_shared_from_this<Dial> {
 public:
  // `address`: as it is written. `host`: where that is, in numbers.
  Dial(PeerContext& context, std::shared_ptr<PeerLink> link, std::string address, std::string host,
       std::uint16_t port);
  ~Dial() override;
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }
  void begin();
  // Sends what waits in the link's queue, once the peer has answered.
  void pump();
  void send_hello();
  // Its link hears nothing more.
  void cancel();

  // PeerWire::Owner
  void on_frame(std::string_view frame) override;
  void on_room() override { pump(); }
  void on_end(const WireEnd& end) override;

 private:
  void connect();
  void on_connected();
  void shake_hands();
  void greet();
  void on_handshake_over();
  // A wrong address in --cluster, where that can be seen from here.
  void tell_slip(const PeerLink& link);
  void end(const WireEnd& end);

  PeerContext& context_;
  std::shared_ptr<PeerLink> link_;  // none: it is over
  const std::string address_;
  const std::string host_;
  const std::uint16_t port_;
  std::unique_ptr<Socket> connecting_;
  std::shared_ptr<PeerWire> wire_;
  bool speaks_grpc_ = false;  // the other end is of the release before
  bool speaks_tls_;           // while clear is taken too, only to who demands it
  bool is_answered_ = false;
};

}  // namespace parley::gateway
