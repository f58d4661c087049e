// PeerContext holds the state that the links and inbound connections of one PeerTransport share. The
// transport owns it. Used only on the network thread once the transport has started.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/net/host_resolver.h"
#include "gateway/net/event_loop.h"
#include "gateway/peer/peer_transport.h"
#include "gateway/peer_wire/frame_wire.h"
#include "node/peer/transport.h"

namespace parley::gateway {

struct PeerLogLine {
  enum class Level : std::uint8_t { info, warning };
  std::string text;
  Level level = Level::warning;
};

struct PeerContext {
  PeerTransportOptions options;
  std::shared_ptr<EventLoop> loop;
  node::Hello hello;
  node::PeerHandler* handler = nullptr;  // Null until the transport starts.
  bool stopping = false;                 // Once true, no peer is dialled and incoming messages are ignored.
  std::vector<char> scratch;             // Shared read buffer. The next read on any connection overwrites it.
  std::set<std::string> logged_lines;    // The lines that log_once() has already logged.
  std::set<base::NodeId> members;        // The peers that the last set_peers() call marked as members.
  base::HostResolver host_resolver;

  [[nodiscard]] KeepaliveOptions keepalive_options() const {
    return {.ping_after = options.keepalive_interval, .ping_timeout = options.keepalive_timeout};
  }
  [[nodiscard]] std::string encoded_hello() const;
  // Returns true if this node has stopped trusting the CA with this fingerprint. The empty fingerprint of a
  // plaintext connection is never retired.
  [[nodiscard]] bool is_retired_ca(const std::string& fingerprint) const;
  // Decides whether to accept a peer's Hello, on an incoming or an outgoing connection. Returns the reason if
  // the peer is rejected. During a CA rotation and just before one, a peer that has no cluster id and is not
  // in `members` is always rejected, because such a peer is a new node, which would not have the new CA. In
  // all other cases `handler` decides.
  [[nodiscard]] std::expected<void, std::string> admit(const node::Hello& peer) const;
  // The next two methods log a line, unless that line is already in `logged_lines`. That set is cleared when
  // it grows too large, so a line can be logged again later.
  void warn_once(const std::string& message) { log_once({.text = message}); }
  void log_once(const PeerLogLine& line);
  // Returns the log line for a Hello that this node has rejected.
  [[nodiscard]] PeerLogLine describe_rejection(const node::Hello& peer, const std::string& address,
                                               const std::string& reason) const;
};

}  // namespace parley::gateway
