// A request and an answer of HTTP, as values. Private to gateway. Owned by: whoever holds them. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "service/answer.h"

namespace parley::gateway {

enum class Verb : std::uint8_t { get, head, post, options, other };
enum class HttpVersion : std::uint8_t { http_1_0, http_1_1, http_2 };

using Headers = std::vector<std::pair<std::string, std::string>>;
using Fields = std::vector<std::pair<std::string_view, std::string>>;  // whose names are constants

struct Request {
  Verb verb = Verb::other;
  std::string path;   // begins with '/', without the query
  std::string query;  // without the '?'
  Headers headers;    // names in lower case
  std::string body;
  HttpVersion version = HttpVersion::http_1_1;
  bool keep_alive = true;

  // The first of that name (in lower case); empty: none.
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
  std::string_view embedded_body;                  // instead of `body`: bytes of the program itself
  std::shared_ptr<const std::string> shared_body;  // instead of both: bytes that several answers share
  Fields trailers;                                 // behind the body; HTTP/2 alone has them
  bool is_for_browsers = true;                     // with the headers that those want; gRPC wants none
  bool close = false;                              // the connection, afterwards
  service::AnswerCharge charge;                    // of `body`; none: it was not charged yet
  std::optional<std::uint64_t> streamed_bytes;     // of a body that follows as a stream, where that is known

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
// Its own headers and those of security. `date`: as http_date() gives it, kept by the caller.
[[nodiscard]] std::vector<HeaderView> headers_of(const Response& response, std::string_view date);
[[nodiscard]] std::string http_date();

// How the client knows where the body ends.
enum class Framing : std::uint8_t {
  by_length,
  by_chunks,  // a stream
  by_end,     // a stream over HTTP/1.0, which knows no chunks: with the connection
};

// Status line and headers with the empty line, as HTTP/1.1 writes them.
[[nodiscard]] std::string head_of(const Response& response, Framing framing);

// Bytes of a chunked body, ready for the wire, with what the chunk consists of in front and behind.
[[nodiscard]] std::string as_chunk(std::string_view bytes);
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";
// What as_chunk was given.
[[nodiscard]] std::string_view content_of_chunk(std::string_view chunk);

[[nodiscard]] std::string lower(std::string_view text);  // ASCII

// `text` as a JSON string, in quotes. Bytes that are no UTF-8 become '?'.
[[nodiscard]] std::string json_text(std::string_view text);

}  // namespace parley::gateway
