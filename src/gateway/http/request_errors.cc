#include "gateway/http/request_errors.h"

#include <optional>
#include <utility>

#include "base/request_too_large.h"

namespace parley::gateway {
namespace {

base::Error retry_later_error(std::string reason, std::string message) {
  auto error = base::refused(base::Code::resource_exhausted, std::move(reason), std::move(message));
  error.retry_after_ms = 1'000;
  return error;
}

}  // namespace

base::Error malformed_http(std::string message) {
  return base::refused(base::Code::invalid_argument, "MALFORMED_HTTP", std::move(message));
}

base::Error malformed_request(std::string message) {
  return base::refused(base::Code::invalid_argument, "MALFORMED_REQUEST", std::move(message));
}

base::Error unsupported_compression() {
  return base::refused(base::Code::unimplemented, "COMPRESSION",
                       "The request's compression is not supported. Use gzip or identity, and name it in the "
                       "encoding header.");
}

base::Error corrupt_gzip() {
  return malformed_request("The request is marked as compressed, but it is not valid gzip data.");
}

base::Error inflated_too_large() {
  base::Error error = base::request_too_large(std::nullopt);
  error.message += " The limit applies after decompression.";
  return error;
}

base::Error request_too_slow() {
  return base::refused(base::Code::deadline_exceeded, "REQUEST_TOO_SLOW",
                       "The request was not received in time.");
}

base::Error too_many_uploads() {
  return base::refused(base::Code::resource_exhausted, "OVERLOADED",
                       "This node is receiving too many large requests; try again or try another node.");
}

base::Error too_many_connections() {
  return retry_later_error("TOO_MANY_CONNECTIONS", "This node has too many connections; try another node.");
}

base::Error tls_only() {
  return base::refused(base::Code::failed_precondition, "TLS_ONLY",
                       "This node accepts only TLS connections; use an https:// address.");
}

base::Error too_many_streams(const std::string& stream_kind) {
  return retry_later_error("TOO_MANY_STREAMS", "This node is serving too many " + stream_kind + ".");
}

}  // namespace parley::gateway
