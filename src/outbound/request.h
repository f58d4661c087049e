// The values that describe an outgoing HTTP request and its result.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace parley::outbound {

// Says who chose a request's URL, which determines the addresses that the request may reach.
enum class UrlSource : std::uint8_t {
  // The URL comes from the API, from an imported export, or from the response of a server that a user or an
  // admin chose. The URL must use HTTPS, and each address of its host must be public or allowed by the
  // operator.
  api,
  // The URL comes from the node's settings, or from the response of a server that the operator chose. The URL
  // may use HTTP and may lead to a private address.
  settings,
};

using Headers = std::vector<std::pair<std::string, std::string>>;

// The credentials with which a request is signed by AWS Signature Version 4.
struct AwsSigning {
  std::string access_key_id;
  std::string secret_access_key;
  std::string region;
  std::string service = "s3";
};

struct Request {
  std::string method = "GET";
  std::string url;
  UrlSource source = UrlSource::api;
  Headers headers;
  std::string body;
  // The limit for the whole request, from the name lookup to the last byte of the response.
  std::chrono::milliseconds timeout = std::chrono::seconds(30);
  std::size_t max_response_bytes = std::size_t{1} << 20;
  std::string trusted_cas_pem;  // If not empty, only these CAs are trusted, and not the system's.
  std::optional<AwsSigning> aws_signing;
  // If true, a body above `max_response_bytes` is not a failure. See Response::is_body_discarded.
  bool discards_large_response = false;
};

// A response with any status. Redirects are returned, and never followed.
struct Response {
  unsigned status = 0;
  Headers headers;  // The names are in lower case.
  std::string body;
  bool is_body_discarded = false;  // If true, the body exceeded the request's limit, and `body` is empty.

  // Returns the value of the first header with this lower-case name.
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const;
};

enum class FailureKind : std::uint8_t {
  invalid_request,     // The URL, the method or a header is malformed.
  address_refused,     // The address rules forbid the URL.
  unreachable,         // The name was not found, the connection failed or broke, or the client is overloaded.
  untrusted,           // The TLS handshake failed, for example because the certificate is not trusted.
  timed_out,           // The request exceeded its timeout, or connecting took too long.
  response_too_large,  // The response exceeded its size limit.
  cancelled,           // The caller requested a stop, or the client was shut down.
};

struct Failure {
  FailureKind kind = FailureKind::unreachable;
  // Describes the failure to people. It may name the host, but never the URL's path, which may hold a secret.
  std::string message;
};

using Result = std::expected<Response, Failure>;

}  // namespace parley::outbound
