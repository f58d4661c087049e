// PeerTransport implements node::Transport over TCP (docs/architecture.md). Each node dials every peer and
// sends its messages on that connection, so a pair of nodes has two connections. The transport must outlive
// the node. Its methods may be called from any thread, except that stop() and renew_connections() wait for
// the network thread, and so must not be called on it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "gateway/net/tls_policy.h"
#include "node/peer/transport.h"

namespace parley::gateway {

class EventLoop;

struct PeerTransportOptions {
  base::Address listen;  // With port 0, the system chooses the port.
  TlsPolicy tls_policy;
  // Limits for the queue of one link, so that a frozen peer cannot exhaust memory. Beyond them, send() fails.
  std::size_t max_queued_messages = 65'536;
  std::size_t max_queued_size_bytes = 32UL * 1024 * 1024;
  // A connection is closed if the other end's Hello has not arrived within this time. The dialling side
  // retries.
  std::chrono::milliseconds handshake_timeout{2'000};
  std::chrono::milliseconds min_backoff{20};
  std::chrono::milliseconds max_backoff{250};
  // When an established connection closes, the link redials once without backoff. The new connection counts
  // as stable once it has lasted this long. If it closes earlier, the peer counts as lost and the backoff
  // grows. A peer that keeps accepting and closing connections is thus treated as unreachable.
  std::chrono::milliseconds stable_after{1'000};
  // A peer that sends nothing for `keepalive_interval` gets a ping. If it still sends nothing within
  // `keepalive_timeout`, the connection is closed.
  std::chrono::milliseconds keepalive_interval{2'000};
  std::chrono::milliseconds keepalive_timeout{3'000};
};

class PeerTransport : public node::Transport {
 public:
  // Binds the peer port, or returns why that failed. No connection is dialled or accepted before start().
  // `loop` must outlive the transport and run until stop(). If `loop` is null, the transport creates its own.
  [[nodiscard]] static std::expected<std::unique_ptr<PeerTransport>, std::string> listen(
      PeerTransportOptions options, std::shared_ptr<EventLoop> loop = nullptr);
  ~PeerTransport() override;
  PeerTransport(const PeerTransport&) = delete;
  PeerTransport& operator=(const PeerTransport&) = delete;

  [[nodiscard]] std::uint16_t port() const;

  // Applies a change of the certificate manager's CAs to the open connections. Closes the inbound ones whose
  // other end has a certificate from a CA that is no longer trusted. Replaces each outgoing connection that
  // uses outdated certificates with a new one (see PeerLink::renew_connection()). Returns true if no
  // connection is left to replace. Call this method repeatedly until it returns true. Each call blocks while
  // the network thread does this work.
  [[nodiscard]] bool renew_connections();

  void start(node::Hello hello, node::PeerHandler& handler) override;
  void stop() override;
  void set_hello(node::Hello hello) override;
  void set_peers(std::vector<node::PeerAddresses> peers) override;
  [[nodiscard]] bool send(base::NodeId to, node::PeerMessage message) override;
  void flush() override;

  struct State;

 private:
  explicit PeerTransport(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::gateway
