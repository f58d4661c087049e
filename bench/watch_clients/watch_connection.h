// WatchConnection carries several watches over one HTTP/2 connection to a node on the loopback interface. It
// uses Connect with protobuf, as the web app does. The owner polls the socket. Not thread-safe.
#pragma once

#include <netinet/in.h>
#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/os/file_descriptor.h"
#include "bench/watch_clients/watcher.h"
#include "tls/context.h"
#include "tls/stream.h"

namespace parley::bench {

class WatchConnection {
 public:
  // Starts to connect from the address `source` to 127.0.0.1. The first advance() reports any failure.
  WatchConnection(in_addr source, std::uint16_t port, const std::optional<tls::Context>& tls);
  WatchConnection(const WatchConnection&) = delete;
  WatchConnection& operator=(const WatchConnection&) = delete;

  // Queues the watcher's request for the next advance(). `watcher` must outlive this connection.
  void open_watch(Watcher& watcher);
  // Reads and writes what the socket allows, using `scratch` as the buffer for input. Returns false if the
  // connection has failed, or if the node has ended one of its watches.
  [[nodiscard]] bool advance(std::span<char> scratch);

  [[nodiscard]] int socket() const { return socket_.fd(); }
  [[nodiscard]] bool wants_to_write() const { return wants_to_write_; }

 private:
  [[nodiscard]] bool read_input(std::span<char> scratch);
  [[nodiscard]] bool write_output();

  const std::uint16_t port_;
  base::FileDescriptor socket_;
  std::unique_ptr<tls::Stream> tls_;  // Null without TLS.
  std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr, nghttp2_session_del};
  std::string output_;
  bool is_handshaking_ = false;
  bool wants_to_write_ = true;
  bool has_failed_ = false;
};

}  // namespace parley::bench
