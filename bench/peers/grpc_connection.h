// GrpcConnection makes unary gRPC calls to one method, over one HTTP/2 connection without TLS. The owner
// polls the socket. If the connection fails, its calls end with an error and the next call connects again.
// Not thread-safe.
#pragma once

#include <nghttp2/nghttp2.h>
#include <poll.h>

#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/os/file_descriptor.h"

namespace parley::bench {

// The state of one client's call. The client uses it for every call, so that the buffers are reused.
struct GrpcCall {
  std::size_t client = 0;
  std::string authorization;  // Empty if the header is not sent.
  bool is_in_flight = false;
  std::string request_body;  // Empty until the first call.
  std::size_t sent_bytes = 0;
  std::string response_body;
  std::string status;  // The value of grpc-status. Empty if none has arrived.
  std::string status_message;

  // Returns the encoded response of a call that has ended, or an error message.
  [[nodiscard]] std::expected<std::string_view, std::string> response() const;
};

class GrpcConnection {
 public:
  using OnCallEnded = std::function<void(const GrpcCall&)>;

  // `server` is HOST:PORT, and `method` is the method's path.
  GrpcConnection(std::string server, std::string method, OnCallEnded on_call_ended);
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
  [[nodiscard]] bool connect();
  void open_session();
  void end_call(GrpcCall& call);
  void fail(const std::string& reason);

  std::string server_;
  std::string method_;
  std::string timeout_;  // The value of grpc-timeout.
  OnCallEnded on_call_ended_;
  std::vector<GrpcCall*> calls_;  // Every GrpcCall that has been used with this connection.
  base::FileDescriptor socket_{-1};
  std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr, nghttp2_session_del};
  std::string output_;
  std::vector<unsigned char> input_;
};

}  // namespace parley::bench
