// A WatchConnection carries watches to a node on the loopback interface: several over HTTP/2, or one over
// HTTP/1.1. It uses Connect with protobuf, as the web app does. The owner polls the socket. Not thread-safe.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "bench/watch_clients/watcher.h"
#include "tls/context.h"

namespace parley::bench {

class WatchConnection {
 public:
  virtual ~WatchConnection() = default;

  // Queues the watcher's request for the next advance(). `watcher` must outlive this connection.
  virtual void open_watch(Watcher& watcher) = 0;
  // Reads and writes what the socket allows, and may use `scratch` as the buffer for input. Returns false if
  // the connection has failed, or if the node has ended one of its watches.
  [[nodiscard]] virtual bool advance(std::span<char> scratch) = 0;

  [[nodiscard]] virtual int socket() const = 0;
  [[nodiscard]] virtual bool wants_to_write() const = 0;
};

struct WatchProtocol {
  bool is_http1 = false;
  std::optional<tls::Context> tls;
};

// Starts to connect from the address `source` to 127.0.0.1. If that fails, advance() returns false.
[[nodiscard]] std::unique_ptr<WatchConnection> connect_for_watches(in_addr source, std::uint16_t port,
                                                                   const WatchProtocol& protocol);

}  // namespace parley::bench
