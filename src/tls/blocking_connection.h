// BlockingConnection performs one short request and response with a server, in plaintext or over TLS. One
// deadline covers all steps. Its methods block, so it is meant for commands and checks, never for a running
// node's network thread. Not thread-safe.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "base/net/address.h"
#include "base/os/file_descriptor.h"
#include "tls/stream.h"

namespace parley::tls {

class BlockingConnection {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Tries the host's IP addresses in order, each for at most `timeout_per_address`, until one accepts.
  [[nodiscard]] static std::expected<BlockingConnection, Failure> connect(
      const base::Address& address, Time deadline,
      std::chrono::milliseconds timeout_per_address = std::chrono::seconds(3));
  // Performs the TLS handshake. If `context` verifies certificates, the server's certificate must be valid
  // for `host`. An empty `host` disables that name check.
  [[nodiscard]] std::expected<void, Failure> start_tls(const Context& context, const std::string& host);
  // Returns the connection's TLS stream, which exists only after start_tls() has been called.
  [[nodiscard]] const Stream& stream() const { return *stream_; }

  // Sends `request`, and returns the bytes that arrive until the connection closes or breaks. Stops reading
  // after 1 MiB.
  [[nodiscard]] std::expected<std::string, Failure> round_trip(std::string_view request);

 private:
  BlockingConnection(base::FileDescriptor socket, Time deadline)
      : socket_(std::move(socket)), deadline_(deadline) {}

  base::FileDescriptor socket_;
  Time deadline_;
  std::unique_ptr<Stream> stream_;  // Null for a plaintext connection.
};

}  // namespace parley::tls
