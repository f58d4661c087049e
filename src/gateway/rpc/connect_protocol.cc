#include "gateway/rpc/connect_protocol.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <utility>

#include "base/text/parse_decimal.h"
#include "gateway/rpc/message_codec.h"
#include "service/encoding/error_codec.h"

namespace parley::gateway {
namespace {

constexpr std::uint8_t kEndOfStreamFlag = 0x02;

base::Error invalid_header_error(std::string reason, std::string message) {
  return base::refused(base::Code::invalid_argument, std::move(reason), std::move(message));
}

}  // namespace

std::string_view connect_code_name(base::Code code) {
  constexpr std::array<std::string_view, 17> kNames = {
      "ok",        "canceled",       "unknown",           "invalid_argument",   "deadline_exceeded",
      "not_found", "already_exists", "permission_denied", "resource_exhausted", "failed_precondition",
      "aborted",   "out_of_range",   "unimplemented",     "internal",           "unavailable",
      "data_loss", "unauthenticated"};
  return kNames.at(static_cast<std::size_t>(code));
}

unsigned http_status(base::Code code) {
  switch (code) {
    case base::Code::ok:
      return 200;
    case base::Code::cancelled:
      return 499;
    case base::Code::invalid_argument:
    case base::Code::failed_precondition:
    case base::Code::out_of_range:
      return 400;
    case base::Code::unauthenticated:
      return 401;
    case base::Code::permission_denied:
      return 403;
    case base::Code::not_found:
      return 404;
    case base::Code::already_exists:
    case base::Code::aborted:
      return 409;
    case base::Code::resource_exhausted:
      return 429;
    case base::Code::unimplemented:
      return 501;
    case base::Code::unavailable:
      return 503;
    case base::Code::deadline_exceeded:
      return 504;
    case base::Code::unknown:
    case base::Code::internal:
    case base::Code::data_loss:
      return 500;
  }
  return 500;
}

std::string error_json(const base::Error& error) {
  return fmt::format(
      R"({{"code":"{}","message":{},"details":[{{"type":"parley.v1.ErrorInfo","value":"{}"}}]}})",
      connect_code_name(error.code), json_string(error.message), base64(service::encode_error_info(error)));
}

Response error_response(const base::Error& error) {
  Response response;
  response.status = http_status(error.code);
  response.add("Content-Type", "application/json");
  response.add("Cache-Control", "no-store");
  response.body = error_json(error);
  return response;
}

base::Result<std::optional<node::Deadline>> check_connect_headers(const Request& request) {
  if (const auto version = request.header("connect-protocol-version"); !version.empty() && version != "1") {
    return std::unexpected(invalid_header_error("PROTOCOL_VERSION", "Connect-Protocol-Version must be 1."));
  }
  if (!request.has_header("connect-timeout-ms")) {
    return std::nullopt;
  }
  const auto text = request.header("connect-timeout-ms");
  const auto timeout_ms = base::parse_decimal<std::uint64_t>(text);
  if (!timeout_ms || text.size() > 10) {
    return std::unexpected(
        invalid_header_error("INVALID_TIMEOUT", "Connect-Timeout-Ms must be a number of 1 to 10 digits."));
  }
  return request.deadline_after(std::chrono::milliseconds(*timeout_ms));
}

std::string connect_end_of_stream(const base::Error& status) {
  return envelope(kEndOfStreamFlag, status.code == base::Code::ok
                                        ? "{}"
                                        : fmt::format(R"({{"error":{}}})", error_json(status)));
}

}  // namespace parley::gateway
