// A Dialect is the protocol (Connect, gRPC or gRPC-Web) and encoding (JSON or protobuf) of one call. It
// unpacks the request and builds the responses, so that the router can treat all protocols alike.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/http/exchange.h"
#include "gateway/http/http_message.h"
#include "gateway/rpc/message_codec.h"
#include "gateway/rpc/rpc_method.h"
#include "node/api/chat_node.h"
#include "service/limits/response_budget.h"
#include "service/method.h"

namespace parley::gateway {

class Dialect {
 public:
  // Selects the dialect by the request's Content-Type. Returns nullopt if the type is unknown, or cannot be
  // used with this kind of method or this HTTP version.
  [[nodiscard]] static std::optional<Dialect> detect(const Request& request, service::MethodKind kind);
  // Returns the content types that Connect clients may use for this kind of method, separated by commas.
  [[nodiscard]] static std::string accepted_types(service::MethodKind kind);

  [[nodiscard]] Codec codec() const { return codec_; }
  // Validates the protocol's request headers. Returns the deadline, or nullopt if the client set none.
  [[nodiscard]] base::Result<std::optional<node::Deadline>> check_headers(const Request& request) const;
  // Moves the message out of the request's body, without inflating or parsing it.
  [[nodiscard]] base::Result<RequestMessage> take_message(Request& request) const;

  // These build the response to a unary call that succeeded or failed.
  [[nodiscard]] Response unary_response(const RpcMethod& method,
                                        service::EncodedResponse service_response) const;
  [[nodiscard]] Response unary_error(const base::Error& error) const;

  // These build the start and the end of a streaming response. The HTTP status is always 200, and errors are
  // reported at the end of the stream.
  [[nodiscard]] Response stream_head() const;
  [[nodiscard]] StreamEnd stream_end(const base::Error& status) const;

 private:
  enum class Protocol : std::uint8_t { connect_unary, connect_stream, grpc, grpc_web };
  struct ContentType {
    std::string_view name;
    Protocol protocol;
    Codec codec;
  };
  static const std::array<ContentType, 10> kContentTypes;

  explicit Dialect(const ContentType& type)
      : protocol_(type.protocol), codec_(type.codec), content_type_(type.name) {}

  [[nodiscard]] Response base_response() const;
  // Returns the compression that the request's headers name, in lower case.
  [[nodiscard]] std::string compression(const Request& request) const;

  Protocol protocol_;
  Codec codec_;
  std::string_view content_type_;
};

// Builds the error response for a request that is rejected before it reaches a method. A native gRPC client
// gets a gRPC status. Any other client gets the HTTP `status` with a JSON error body.
[[nodiscard]] Response rejection_response(const Request& head, unsigned status, const base::Error& error);

// Returns true if the request is native gRPC: it has a gRPC content type (not gRPC-Web), uses HTTP/2, and has
// no Origin header. A call from a browser does not count, because the browser adds that header.
[[nodiscard]] bool is_native_grpc(const Request& request);

// Returns the message size from the envelope header at the start of the body. Returns nullopt if the content
// type uses no envelopes, or the envelope header has not arrived yet.
[[nodiscard]] std::optional<std::size_t> announced_message_bytes(const Request& request);

}  // namespace parley::gateway
