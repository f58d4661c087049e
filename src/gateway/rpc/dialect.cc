#include "gateway/rpc/dialect.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/ascii_case.h"
#include "gateway/http/request_errors.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/rpc/grpc_protocol.h"
#include "service/common_errors.h"

namespace parley::gateway {
namespace {

// Strips a UTF-8 charset, so that "application/json; charset=utf-8" becomes "application/json". Returns an
// empty string, which matches no dialect, if the type has any other parameter.
std::string_view media_type(std::string_view content_type) {
  const auto semicolon = content_type.find(';');
  std::string_view type = content_type.substr(0, semicolon);
  while (type.ends_with(' ')) {
    type.remove_suffix(1);
  }
  if (semicolon == std::string_view::npos) {
    return type;
  }
  std::string parameter;
  for (const char c : content_type.substr(semicolon + 1)) {
    if (c != ' ' && c != '"') {
      parameter += base::to_lower_ascii(c);
    }
  }
  return parameter == "charset=utf-8" || parameter.empty() ? type : std::string_view();
}

}  // namespace

const std::array<Dialect::ContentType, 10> Dialect::kContentTypes = {{
    {"application/json", Protocol::connect_unary, Codec::json},
    {"application/proto", Protocol::connect_unary, Codec::proto},
    {"application/connect+json", Protocol::connect_stream, Codec::json},
    {"application/connect+proto", Protocol::connect_stream, Codec::proto},
    {"application/grpc", Protocol::grpc, Codec::proto},
    {"application/grpc+proto", Protocol::grpc, Codec::proto},
    {"application/grpc+json", Protocol::grpc, Codec::json},
    {"application/grpc-web", Protocol::grpc_web, Codec::proto},
    {"application/grpc-web+proto", Protocol::grpc_web, Codec::proto},
    {"application/grpc-web+json", Protocol::grpc_web, Codec::json},
}};

std::optional<Dialect> Dialect::detect(const Request& request, service::MethodKind kind) {
  const auto type = media_type(request.header("content-type"));
  const auto* const found = std::ranges::find_if(kContentTypes, [type](const ContentType& known) {
    return base::equals_ignoring_case(type, known.name);
  });
  const bool is_unary = kind == service::MethodKind::unary;
  if (found == kContentTypes.end() ||
      found->protocol == (is_unary ? Protocol::connect_stream : Protocol::connect_unary) ||
      (found->protocol == Protocol::grpc && request.version != HttpVersion::http_2)) {
    return std::nullopt;
  }
  return Dialect(*found);
}

std::string Dialect::accepted_types(service::MethodKind kind) {
  return kind == service::MethodKind::unary ? "application/json, application/proto"
                                            : "application/connect+json, application/connect+proto";
}

std::string Dialect::compression(const Request& request) const {
  switch (protocol_) {
    case Protocol::connect_unary:
      return base::to_lower_ascii(request.header("content-encoding"));
    case Protocol::connect_stream:
      return base::to_lower_ascii(request.header("connect-content-encoding"));
    default:
      return base::to_lower_ascii(request.header("grpc-encoding"));
  }
}

base::Result<std::optional<node::Deadline>> Dialect::check_headers(const Request& request) const {
  if (const std::string name = compression(request); !name.empty() && name != "identity" && name != "gzip") {
    return std::unexpected(unsupported_compression());
  }
  return protocol_ == Protocol::connect_unary || protocol_ == Protocol::connect_stream
             ? check_connect_headers(request)
             : check_grpc_headers(request);
}

base::Result<RequestMessage> Dialect::take_message(Request& request) const {
  const bool has_gzip_header = compression(request) == "gzip";
  if (protocol_ != Protocol::connect_unary) {
    return open_envelope(std::move(request.body), codec_, has_gzip_header);
  }
  // The Connect protocol forbids decompressing an empty body.
  const bool is_gzip = has_gzip_header && !request.body.empty();
  return RequestMessage{.bytes = std::move(request.body), .codec = codec_, .is_gzip = is_gzip};
}

Response Dialect::unary_response(const RpcMethod& method, service::EncodedResponse service_response) const {
  Response response = base_response();
  response.charge = std::move(service_response.charge);
  response.body = from_proto(method, codec_, std::move(service_response.bytes));
  if (protocol_ != Protocol::connect_unary) {
    response.body = envelope(0, response.body);
  }
  if (protocol_ == Protocol::grpc) {
    response.trailers = grpc_ok_trailers();
  } else if (protocol_ == Protocol::grpc_web) {
    response.body += grpc_web_trailers(grpc_ok_trailers());
  }
  // The response budget was charged for the response's size in protobuf. JSON can be many times as large, so
  // raise the charge to the real size. The response to a write is sent even if that exceeds the budget,
  // because the write has already happened.
  if (!response.charge.raise_to(response.body.size()) && !method.is_write) {
    return unary_error(service::overloaded());
  }
  return response;
}

Response Dialect::unary_error(const base::Error& error) const {
  if (protocol_ == Protocol::connect_unary) {
    return error_response(error);
  }
  StreamEnd end = stream_end(error);
  if (protocol_ == Protocol::grpc && error.code == base::Code::unimplemented) {
    // One cause of UNIMPLEMENTED is a request that uses an unsupported compression. The response therefore
    // lists the supported compressions in the header grpc-accept-encoding. Clients do not look for that
    // header in gRPC's "Trailers-Only" form, so this response sends its headers and its trailers separately.
    Response response = stream_head();
    response.trailers = std::move(end.trailers);
    return response;
  }
  Response response = base_response();
  if (end.chunk) {
    response.body = http_chunk_content(*end.chunk);
  }
  for (auto& [name, value] : end.trailers) {  // gRPC's "Trailers-Only" form sends the trailers as headers.
    response.headers.emplace_back(name, std::move(value));
  }
  return response;
}

Response Dialect::stream_head() const {
  Response response = base_response();
  if (protocol_ == Protocol::grpc) {
    response.add("grpc-accept-encoding", "identity,gzip");
  }
  return response;
}

Response Dialect::base_response() const {
  Response response;
  response.add("Content-Type", std::string(content_type_));
  response.has_browser_headers = protocol_ != Protocol::grpc;
  if (protocol_ == Protocol::connect_unary) {
    response.add("Cache-Control", "no-store");
  } else if (protocol_ != Protocol::grpc) {
    // Stop proxies from compressing or buffering the stream.
    response.add("Cache-Control", "no-store, no-transform");
    response.add("X-Accel-Buffering", "no");
  }
  return response;
}

StreamEnd Dialect::stream_end(const base::Error& status) const {
  const auto chunk = [](const std::string& bytes) {
    return std::make_shared<const std::string>(to_http_chunk(bytes));
  };
  switch (protocol_) {
    case Protocol::grpc:
      return {nullptr, grpc_status_trailers(status)};
    case Protocol::grpc_web:
      return {chunk(grpc_web_trailers(grpc_status_trailers(status))), {}};
    default:
      return {chunk(connect_end_of_stream(status)), {}};
  }
}

bool is_native_grpc(const Request& request) {
  const auto type = request.header("content-type");
  return request.version == HttpVersion::http_2 && type.starts_with("application/grpc") &&
         !type.starts_with("application/grpc-web") && !request.has_header("origin");
}

Response rejection_response(const Request& head, unsigned status, const base::Error& error) {
  const auto dialect = Dialect::detect(head, service::MethodKind::unary);
  if (dialect && is_native_grpc(head)) {
    return dialect->unary_error(error);
  }
  Response response = error_response(error);
  response.status = status;
  return response;
}

std::optional<std::size_t> announced_message_bytes(const Request& request) {
  const auto type = request.header("content-type");
  const bool has_envelope = type.starts_with("application/grpc") || type.starts_with("application/connect+");
  return has_envelope && request.body.size() >= kEnvelopeHeaderBytes
             ? std::optional(envelope_message_bytes(request.body))
             : std::nullopt;
}

}  // namespace parley::gateway
