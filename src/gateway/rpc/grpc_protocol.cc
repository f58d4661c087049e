#include "gateway/rpc/grpc_protocol.h"

#include <fmt/format.h>

#include <charconv>
#include <cstdint>

#include "base/text/parse_decimal.h"
#include "gateway/rpc/message_codec.h"
#include "service/encoding/error_codec.h"

namespace parley::gateway {
namespace {

constexpr std::uint8_t kGrpcWebTrailersFlag = 0x80;

// Encodes text for the grpc-message trailer, in which gRPC allows only printable ASCII.
std::string percent_encoded(std::string_view text) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && c != '%') {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

}  // namespace

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  decoded.reserve(text.size());
  while (!text.empty()) {
    unsigned value = 0;
    const bool is_encoded =
        text.size() >= 3 && text[0] == '%' &&
        std::from_chars(text.data() + 1, text.data() + 3, value, 16).ptr == text.data() + 3;
    decoded += is_encoded ? static_cast<char>(value) : text[0];
    text.remove_prefix(is_encoded ? 3 : 1);
  }
  return decoded;
}

Fields grpc_ok_trailers() { return {{"grpc-status", "0"}}; }

Fields grpc_status_trailers(const base::Error& error) {
  if (error.code == base::Code::ok) {
    return grpc_ok_trailers();
  }
  Fields fields = {{"grpc-status", std::to_string(static_cast<int>(error.code))},
                   {"grpc-message", percent_encoded(error.message)}};
  if (!error.reason.empty()) {
    fields.emplace_back("grpc-status-details-bin", base64(service::encode_status_details(error)));
  }
  return fields;
}

std::string grpc_web_trailers(const Fields& trailers) {
  std::string text;
  for (const auto& [name, value] : trailers) {
    text += fmt::format("{}: {}\r\n", name, value);
  }
  return envelope(kGrpcWebTrailersFlag, text);
}

std::optional<std::chrono::nanoseconds> parse_grpc_timeout(std::string_view text) {
  constexpr std::size_t kMaxDigits = 8;
  if (text.size() < 2 || text.size() > kMaxDigits + 1) {
    return std::nullopt;
  }
  const std::int64_t count = base::parse_decimal<std::int64_t>(text.substr(0, text.size() - 1)).value_or(-1);
  if (count < 0) {
    return std::nullopt;
  }
  switch (text.back()) {
    case 'H':
      return std::chrono::hours(std::min<std::int64_t>(count, 24));  // Capped at one day to avoid overflow.
    case 'M':
      return std::chrono::minutes(std::min<std::int64_t>(count, 24 * 60));
    case 'S':
      return std::chrono::seconds(count);
    case 'm':
      return std::chrono::milliseconds(count);
    case 'u':
      return std::chrono::microseconds(count);
    case 'n':
      return std::chrono::nanoseconds(count);
    default:
      return std::nullopt;
  }
}

base::Result<std::optional<node::Deadline>> check_grpc_headers(const Request& request) {
  const auto text = request.header("grpc-timeout");
  if (text.empty()) {
    return std::nullopt;
  }
  const auto timeout = parse_grpc_timeout(text);
  if (!timeout) {
    return std::unexpected(
        base::refused(base::Code::invalid_argument, "INVALID_TIMEOUT",
                      "grpc-timeout must be 1 to 8 digits followed by one of H, M, S, m, u, n."));
  }
  return request.deadline_after(*timeout);
}

}  // namespace parley::gateway
