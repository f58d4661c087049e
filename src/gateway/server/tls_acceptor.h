// TlsAcceptor performs the TLS handshakes for a Listener's new connections, and detects connections that use
// plaintext. A handshake costs milliseconds on the thread that also receives the leader's heartbeats.
// Handshakes are therefore queued, and run in slices of 2 ms with pauses of 2 ms in between. Used only on the
// network thread.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/server/client_connection.h"

namespace parley::gateway {

class TlsGate : public std::enable_shared_from_this<TlsGate> {
 public:
  struct Ways {
    std::function<tls::Context()> context;
    // One of these two takes over the socket, and must replace or remove the Listener's entry for its id.
    std::function<void(Accepted)> secured;
    // `first_bytes` was only peeked, so it can still be read from the socket.
    std::function<void(Accepted, std::string_view first)> in_clear;
  };
  TlsGate(ConnectionHome& home, Ways ways) : home_(home), ways_(std::move(ways)) {}

  [[nodiscard]] std::shared_ptr<ClientConnection> admit(Accepted accepted);
  // Logs a rejected connection. Logs at most one line a minute, and counts the suppressed lines.
  void tell_refused(const std::string& host, std::string_view why);

 private:
  class Arrival;

  // A handshake that has already started goes to the front of the queue. Otherwise, under load, all
  // handshakes would get halfway and none would finish.
  void line_up(std::weak_ptr<Arrival> arrival, bool is_begun);
  void serve_after(std::chrono::milliseconds pause);
  void serve();

  ConnectionHome& home_;
  const Ways ways_;
  std::deque<std::weak_ptr<Arrival>> line_;
  bool is_serving_ = false;
  std::chrono::steady_clock::time_point quiet_until_;
  std::size_t untold_ = 0;
};

}  // namespace parley::gateway
