// TlsAcceptor performs the TLS handshakes for a Listener's new connections, and detects connections that use
// plaintext. A handshake costs milliseconds on the thread that also receives the leader's heartbeats, so many
// handshakes in a row would delay the heartbeats. Handshakes are therefore queued, and run in slices of 2 ms
// with pauses of 2 ms in between. Used only on the network thread.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/server/client_connection.h"

namespace parley::gateway {

class TlsAcceptor : public std::enable_shared_from_this<TlsAcceptor> {
 public:
  struct Callbacks {
    std::function<tls::Context()> get_tls_context;
    // Either `on_established` (after a TLS handshake) or `on_plaintext` (if the client does not use TLS)
    // takes over the socket. At that point, the Listener's table of connections still holds the object that
    // add_connection() returned, which no longer has a socket. The callback must therefore replace or remove
    // that entry.
    std::function<void(AcceptedSocket)> on_established;
    // `first_bytes` was only peeked, so it can still be read from the socket.
    std::function<void(AcceptedSocket, std::string_view first_bytes)> on_plaintext;
  };
  TlsAcceptor(ConnectionContext& context, Callbacks callbacks)
      : context_(context), callbacks_(std::move(callbacks)) {}

  [[nodiscard]] std::shared_ptr<ClientConnection> add_connection(AcceptedSocket accepted);
  // Logs a rejected connection. Logs at most one line a minute, and counts the suppressed lines.
  void log_rejection(const std::string& host, std::string_view reason);

 private:
  class PendingHandshake;

  // A handshake that has already started goes to the front of the queue. Otherwise, under load, all
  // handshakes would get halfway and none would finish.
  void enqueue(std::weak_ptr<PendingHandshake> handshake, bool has_started);
  void schedule_slice(std::chrono::milliseconds pause);
  void run_slice();

  ConnectionContext& context_;
  const Callbacks callbacks_;
  std::deque<std::weak_ptr<PendingHandshake>> queue_;
  bool is_slice_scheduled_ = false;
  std::chrono::steady_clock::time_point next_log_at_;
  std::size_t suppressed_lines_ = 0;
};

}  // namespace parley::gateway
