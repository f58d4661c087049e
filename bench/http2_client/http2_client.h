// Http2Client is the client's end of one HTTP/2 connection, with or without TLS. It costs little CPU time, so
// that a benchmark measures the server. The owner polls the socket. Not thread-safe.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/os/file_descriptor.h"
#include "tls/stream.h"

namespace parley::bench {

// Holds the body of one request, and receives the response. An Http2Call can be used again once the request's
// stream has closed.
class Http2Call {
 public:
  virtual ~Http2Call() = default;
  virtual void on_header(std::string_view /*name*/, std::string_view /*value*/) {}  // Also gets the trailers.
  virtual void on_body(std::string_view bytes) = 0;
  // `error` is an error code of HTTP/2. This is not called if the whole connection fails.
  virtual void on_closed(std::uint32_t /*error*/) {}

  // Sets the request's body to `message`, in the envelope that both gRPC and Connect streams use.
  void set_request(std::string_view message);
  // Copies the next bytes of the request's body to `into`, and returns their number.
  [[nodiscard]] std::size_t read_request(std::span<char> into);
  [[nodiscard]] bool is_request_sent() const { return sent_bytes_ == request_body_.size(); }

 private:
  std::string request_body_;
  std::size_t sent_bytes_ = 0;
};

// An envelope consists of one byte of flags, the message's length in four big-endian bytes, and the message.
inline constexpr std::size_t kEnvelopeHeaderBytes = 5;
void append_envelope(std::string& to, std::string_view message);

// The name must be in lower case. Neither string is copied, so both must stay valid until the header is sent.
[[nodiscard]] nghttp2_nv request_header(std::string_view name, std::string_view value);

class Http2Client {
 public:
  // After an error, the client must be destroyed.
  using Status = std::expected<void, std::string>;

  // `socket` is non-blocking, and connected or connecting. `tls` is the client's end of a TLS stream on that
  // socket, before its handshake, or null for plaintext.
  explicit Http2Client(base::FileDescriptor socket, std::unique_ptr<tls::Stream> tls = nullptr);
  Http2Client(const Http2Client&) = delete;
  Http2Client& operator=(const Http2Client&) = delete;

  // Queues a request for the next send(). `call` must stay valid until its stream or the connection closes.
  [[nodiscard]] Status start_call(std::span<const nghttp2_nv> headers, Http2Call& call);
  // Writes as much of the queued output as the socket accepts.
  [[nodiscard]] Status send();
  // Continues the TLS handshake, or reads the waiting input into `scratch` and passes it to the calls.
  [[nodiscard]] Status receive(std::span<char> scratch);

  [[nodiscard]] int socket() const { return socket_.fd(); }
  [[nodiscard]] bool wants_to_write() const { return wants_to_write_; }
  [[nodiscard]] std::size_t closed_streams() const { return closed_streams_; }

 private:
  base::FileDescriptor socket_;
  std::unique_ptr<tls::Stream> tls_;
  std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr, nghttp2_session_del};
  std::string output_;
  std::size_t closed_streams_ = 0;
  bool is_handshaking_ = tls_ != nullptr;
  bool wants_to_write_ = true;
};

}  // namespace parley::bench
