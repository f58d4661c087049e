#include "gateway/rpc/message_codec.h"

#include <fmt/format.h>
#include <google/protobuf/arena.h>
#include <google/protobuf/message.h>
#include <google/protobuf/stubs/common.h>
#include <google/protobuf/util/json_util.h>
#include <sodium.h>

#include <utility>

#include "base/ensure.h"
#include "base/text/utf8.h"
#include "gateway/http/request_errors.h"

namespace parley::gateway {
namespace {

using google::protobuf::Message;

// Cuts an error message of the JSON parser to about 300 bytes. The message quotes the offending value, which
// can be as long as the request.
std::string shortened(std::string_view text) {
  constexpr std::size_t kMaxBytes = 300;
  if (text.size() <= kMaxBytes) {
    return std::string(text);
  }
  return std::string(base::prefix_of_whole_characters(text, kMaxBytes)) + "...";
}

}  // namespace

base::Result<std::string> to_proto(const RpcMethod& method, Codec codec, std::string message) {
  if (codec == Codec::proto) {
    return message;
  }
  const auto malformed = [&method](std::string_view reason) {
    return std::unexpected(malformed_request(
        fmt::format("The JSON cannot be parsed as {}: {}.", method.request->GetTypeName(), reason)));
  };
  if (message.empty()) {
    return malformed("the body is empty; send {} for a message without fields");
  }
  if (!google::protobuf::internal::IsStructurallyValidUTF8(message.data(),
                                                           static_cast<int>(message.size()))) {
    return std::unexpected(
        base::refused(base::Code::invalid_argument, "INVALID_UTF8", "The JSON is not valid UTF-8."));
  }
  google::protobuf::Arena arena;
  Message& request = *method.request->New(&arena);
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  const auto parsed = google::protobuf::util::JsonStringToMessage(message, &request, options);
  if (!parsed.ok()) {
    return malformed(shortened(std::string_view(parsed.message().data(), parsed.message().size())));
  }
  return request.SerializePartialAsString();
}

std::string from_proto(const RpcMethod& method, Codec codec, std::string response) {
  if (codec == Codec::proto) {
    return response;
  }
  google::protobuf::Arena arena;
  Message& message = *method.response->New(&arena);
  google::protobuf::util::JsonPrintOptions options;
  options.always_print_primitive_fields = true;
  std::string json;
  const bool is_converted = message.ParseFromString(response) &&
                            google::protobuf::util::MessageToJsonString(message, &json, options).ok();
  base::ensure(is_converted, "a response of the service must be convertible to JSON");
  return json;
}

std::string envelope(std::uint8_t flags, std::string_view message) {
  std::string bytes;
  bytes.reserve(kEnvelopeHeaderBytes + message.size());
  bytes.push_back(static_cast<char>(flags));
  for (const unsigned shift : {24U, 16U, 8U, 0U}) {
    bytes.push_back(static_cast<char>((message.size() >> shift) & 0xffU));
  }
  bytes.append(message);
  return bytes;
}

std::size_t envelope_message_bytes(std::string_view envelope) {
  std::size_t size_bytes = 0;
  for (const char c : envelope.substr(1, kEnvelopeHeaderBytes - 1)) {
    size_bytes = (size_bytes << 8U) | static_cast<unsigned char>(c);
  }
  return size_bytes;
}

base::Result<RequestMessage> open_envelope(std::string body, Codec codec, bool has_gzip_header) {
  if (body.size() < kEnvelopeHeaderBytes) {
    return std::unexpected(malformed_request(
        "The request must be one envelope: a flag byte, a four-byte length and the message."));
  }
  const bool is_compressed = body[0] == kCompressedFlag;
  if (is_compressed && !has_gzip_header) {
    return std::unexpected(unsupported_compression());
  }
  if (body[0] != 0 && !is_compressed) {
    return std::unexpected(malformed_request("The request's envelope has invalid flags."));
  }
  const std::size_t size_bytes = envelope_message_bytes(body);
  if (size_bytes != body.size() - kEnvelopeHeaderBytes) {
    return std::unexpected(
        malformed_request(fmt::format("The request's envelope declares {} bytes, but {} follow. The request "
                                      "must contain exactly one message.",
                                      size_bytes, body.size() - kEnvelopeHeaderBytes)));
  }
  body.erase(0, kEnvelopeHeaderBytes);
  return RequestMessage{.bytes = std::move(body), .codec = codec, .is_gzip = is_compressed && size_bytes > 0};
}

std::string base64(std::string_view bytes) {
  std::string text(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL_NO_PADDING), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    bytes.size(), sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
  text.pop_back();  // Remove the terminating NUL.
  return text;
}

}  // namespace parley::gateway
