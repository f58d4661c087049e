// Http1Parser incrementally parses one HTTP/1.1 request into a Request, and enforces the size limits. It
// wraps Boost.Beast's parser. Not thread-safe.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/http_message.h"

namespace parley::gateway {

struct RequestLimits {
  std::size_t max_header_bytes = 0;
  std::size_t max_body_bytes = 0;
};

class Http1Parser {
 public:
  explicit Http1Parser(const RequestLimits& limits);
  ~Http1Parser();
  Http1Parser(const Http1Parser&) = delete;
  Http1Parser& operator=(const Http1Parser&) = delete;

  // The response to send for an invalid request. The connection cannot be used for further requests.
  struct Rejection {
    unsigned status = 400;
    std::string message;
    std::optional<std::size_t> body_bytes;  // The Content-Length, if the request is rejected as too large.
  };
  struct Progress {
    // How many of the bytes feed() has parsed. The caller must pass the rest again, followed by the bytes
    // that arrive next.
    std::size_t consumed_bytes = 0;
    bool is_done = false;
    std::optional<Rejection> rejection;
  };
  [[nodiscard]] Progress feed(std::string_view bytes);

  // Returns true once all headers have been parsed.
  [[nodiscard]] bool has_header() const;
  // Returns true, at most once, if the client is waiting for "100 Continue" before it sends the body.
  [[nodiscard]] bool take_expect_continue();
  // Returns true if the headers announce a body. Requires has_header().
  [[nodiscard]] bool announces_body() const;
  // Returns the number of body bytes received so far.
  [[nodiscard]] std::size_t body_bytes() const;

  // Returns the parts of the request that are needed to build an error response: the path, and the Host and
  // Origin headers. Parts that have not arrived yet are missing, and a missing path is "/". After
  // take_request(), all parts are missing.
  [[nodiscard]] Request head_for_rejection() const;

  // Returns the request, or an error if its version, target or headers are invalid. Must be called only once,
  // after feed() has reported `is_done`.
  [[nodiscard]] std::expected<Request, Rejection> take_request();

 private:
  struct BeastParser;
  std::unique_ptr<BeastParser> parser_;
  RequestLimits limits_;
  bool is_expect_checked_ = false;
};

}  // namespace parley::gateway
