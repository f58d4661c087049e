// GrpcConnection makes unary gRPC calls to one method, over one HTTP/2 connection without TLS. The owner
// polls the socket. If the connection fails, its calls end with an error and the next call connects again.
// Not thread-safe.
#pragma once

#include <poll.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/http2_client/http2_client.h"

namespace parley::bench {

// The state of a client's current call. Each client uses the same GrpcCall object for all its calls, so that
// the buffers are reused.
struct GrpcCall final : Http2Call {
  using OnEnded = std::function<void(const GrpcCall&)>;

  std::size_t client = 0;
  std::string authorization;          // Empty if the header is not sent.
  const OnEnded* on_ended = nullptr;  // Null until the first call.
  bool is_in_flight = false;
  std::string response_body;
  std::string status;  // The value of grpc-status. Empty if none has arrived.
  std::string status_message;

  // Returns the encoded response of a call that has ended, or an error message.
  [[nodiscard]] std::expected<std::string_view, std::string> response() const;
  void end();

  void on_header(std::string_view name, std::string_view value) override;
  void on_body(std::string_view bytes) override { response_body += bytes; }
  void on_closed(std::uint32_t error) override;
};

class GrpcConnection {
 public:
  // `server` is HOST:PORT, and `method` is the method's path.
  GrpcConnection(std::string server, std::string method, GrpcCall::OnEnded on_call_ended);
  GrpcConnection(const GrpcConnection&) = delete;
  GrpcConnection& operator=(const GrpcConnection&) = delete;

  // Queues a call for the next send(). `call` must outlive this connection, and must not be used with
  // another.
  void start_call(GrpcCall& call, std::string_view encoded_request);
  // Writes as much of the queued output as the socket accepts.
  void send();
  // Reads from the socket once.
  void receive();
  [[nodiscard]] pollfd poll_request() const;

 private:
  [[nodiscard]] Http2Client::Status connect();
  // If `status` is an error, closes the connection and ends its calls with that error.
  void check(const Http2Client::Status& status);

  std::string server_;
  std::string method_;
  std::string timeout_;  // The value of grpc-timeout.
  GrpcCall::OnEnded on_call_ended_;
  std::vector<GrpcCall*> calls_;  // Every GrpcCall that has been used with this connection.
  std::optional<Http2Client> http2_;
  std::vector<char> input_;
};

}  // namespace parley::bench
