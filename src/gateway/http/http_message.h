// The value types for an HTTP request and response, and functions that format headers and HTTP/1.1 chunks.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "service/limits/response_budget.h"

namespace parley::gateway {

enum class Verb : std::uint8_t { get, head, post, options, other };
enum class HttpVersion : std::uint8_t { http_1_0, http_1_1, http_2 };

using Headers = std::vector<std::pair<std::string, std::string>>;
// The headers or trailers of a response. Their names are not copied, so they must be string constants.
using Fields = std::vector<std::pair<std::string_view, std::string>>;

struct Request {
  Verb verb = Verb::other;
  std::string path;   // Excludes the query.
  std::string query;  // Excludes the '?'.
  Headers headers;    // Names are in lower case.
  std::string body;
  HttpVersion version = HttpVersion::http_1_1;
  bool keep_alive = true;
  // The time at which the request began to wait for the node to start. Unset if the request did not wait.
  std::optional<std::chrono::steady_clock::time_point> queued_at;

  // Returns the time at which `timeout` expires. It counts from `queued_at` if that is set, or else from now.
  [[nodiscard]] std::chrono::steady_clock::time_point deadline_after(
      std::chrono::steady_clock::duration timeout) const {
    return queued_at.value_or(std::chrono::steady_clock::now()) + timeout;
  }
  // Returns the value of the first header called `name` (in lower case), or an empty string if there is none.
  [[nodiscard]] std::string_view header(std::string_view name) const {
    const auto found = std::ranges::find(headers, name, &std::pair<std::string, std::string>::first);
    return found == headers.end() ? std::string_view() : std::string_view(found->second);
  }
  [[nodiscard]] bool has_header(std::string_view name) const {
    return std::ranges::find(headers, name, &std::pair<std::string, std::string>::first) != headers.end();
  }
};

inline constexpr std::string_view kContentSecurityPolicy = "Content-Security-Policy";

struct Response {
  unsigned status = 200;
  Fields headers;
  std::string body;
  std::string_view embedded_body;  // If not empty, replaces `body`. Points to constant data in the program.
  // If set, replaces both `body` and `embedded_body`. Several responses can share these bytes.
  std::shared_ptr<const std::string> shared_body;
  Fields trailers;                  // Sent after the body, over HTTP/2 only.
  bool has_browser_headers = true;  // Adds the Date and browser security headers. False for native gRPC.
  bool close = false;               // Closes an HTTP/1.1 connection after this response.
  // The charge for `body` against the response budget, which limits the memory of responses that clients have
  // not read yet. Empty if the body has not been charged yet.
  service::ResponseCharge charge;
  std::optional<std::uint64_t> streamed_bytes;  // The length of a streamed body, if known in advance.

  void add(std::string_view name, std::string value) { headers.emplace_back(name, std::move(value)); }
  [[nodiscard]] std::uint64_t length_bytes() const { return streamed_bytes.value_or(bytes().size()); }
  [[nodiscard]] std::string_view bytes() const {
    if (shared_body) {
      return *shared_body;
    }
    return embedded_body.empty() ? body : embedded_body;
  }
};

struct HeaderView {
  std::string_view name;
  std::string_view value;
};
// Returns the response's own headers. If `response.has_browser_headers` is set, adds the Date header and the
// security headers. `date` comes from http_date(). The result points into both arguments.
[[nodiscard]] std::vector<HeaderView> all_response_headers(const Response& response, std::string_view date);
[[nodiscard]] std::string http_date();

// How an HTTP/1.1 client finds the end of the body.
enum class Framing : std::uint8_t {
  content_length,  // The Content-Length header gives the size of the body.
  chunked,         // Chunked transfer encoding, for a stream.
  until_close,     // The connection closes. For a stream over HTTP/1.0, which has no chunked encoding.
};

// Formats the HTTP/1.1 status line and headers, including the empty line that ends them.
[[nodiscard]] std::string format_http1_head(const Response& response, Framing framing);

// Wraps `bytes` as one chunk of HTTP/1.1's chunked transfer encoding: a size line, the bytes and CRLF.
[[nodiscard]] std::string to_http_chunk(std::string_view bytes);
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";
// Returns the bytes that to_http_chunk() wrapped.
[[nodiscard]] std::string_view http_chunk_content(std::string_view chunk);

// Returns `text` as a quoted JSON string. If `text` is not valid UTF-8, each non-ASCII byte becomes '?'.
[[nodiscard]] std::string json_string(std::string_view text);

}  // namespace parley::gateway
