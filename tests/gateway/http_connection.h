// HttpConnection is a blocking HTTP/1.1 client for one connection. It uses a plain socket, so that a test can
// also send bytes that no well-behaved client would send. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace parley::test {

using Headers = std::vector<std::pair<std::string, std::string>>;

struct HttpReply {
  int status = 0;
  std::map<std::string, std::string> headers;  // The names are in lower case.
  std::string body;
  [[nodiscard]] std::string header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string() : found->second;
  }
};

// One framed message of a Connect or gRPC-Web stream.
struct Envelope {
  std::uint8_t flags = 0;
  std::string message;
};

class HttpConnection {
 public:
  // If `receive_buffer_bytes` is 0, the socket keeps the system's default. If connecting fails, the object
  // behaves like a closed connection.
  explicit HttpConnection(const std::string& host, std::uint16_t port, int receive_buffer_bytes = 0);
  ~HttpConnection();
  HttpConnection(const HttpConnection&) = delete;
  HttpConnection& operator=(const HttpConnection&) = delete;

  // Both methods return false if the bytes could not be sent, after which the connection is unusable.
  bool send(std::string_view bytes) const;
  bool request(std::string_view verb, std::string_view target, const Headers& headers,
               std::string_view body = {}) const;
  void finish_sending() const;

  // The next three methods return nullopt if the connection ends or nothing arrives for a minute. Set
  // `is_head` to read the response to a HEAD request, which has no body.
  [[nodiscard]] std::optional<HttpReply> read_reply(bool is_head = false);
  // Reads only the status and the headers, so that the body can be read as a stream of envelopes.
  [[nodiscard]] std::optional<HttpReply> read_reply_head();
  [[nodiscard]] std::optional<Envelope> read_envelope();
  // Returns true if the body ends here: the terminating chunk follows or, for a body that is not chunked, the
  // connection ends. Call this after reading the last envelope.
  [[nodiscard]] bool is_end_of_body();
  // Discards input until the server closes the connection. Returns false after a minute of silence.
  [[nodiscard]] bool is_closed_by_peer() const;
  [[nodiscard]] int descriptor() const { return fd_; }

  // Sends a request and reads its response. Returns status 0 if either step fails.
  [[nodiscard]] HttpReply round_trip(std::string_view verb, std::string_view target,
                                     const Headers& headers = {}, std::string_view body = {});

 private:
  bool receive_more();  // Appends received bytes to `buffer_`. Returns false on close, error or timeout.
  [[nodiscard]] std::optional<std::string> read_line();
  [[nodiscard]] std::optional<std::string> read_exactly(std::size_t size_bytes);
  [[nodiscard]] std::optional<std::string> read_chunk();  // Returns "" for the terminating chunk.
  // Reads the next piece of a streamed body, chunked or not. Returns "" at the end of the body.
  [[nodiscard]] std::optional<std::string> read_body_part();

  int fd_ = -1;
  std::string host_header_;
  std::string buffer_;
  bool is_chunked_ = true;  // Whether the body of the latest response is chunked.
  std::string stream_bytes_;
};

// Frames `message` with the 5-byte envelope header: one byte of flags and a big-endian length.
[[nodiscard]] std::string as_envelope(std::string_view message, std::uint8_t flags = 0);

}  // namespace parley::test
