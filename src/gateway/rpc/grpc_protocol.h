// Status trailers and request headers of gRPC (HTTP/2 only) and gRPC-Web (HTTP/1.1 or HTTP/2). These
// functions do no I/O.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/http/http_message.h"
#include "node/api/chat_node.h"

namespace parley::gateway {

// Returns the trailers that end a call: grpc-status and, unless the code is ok, the message and any details.
[[nodiscard]] Fields grpc_status_trailers(const base::Error& error);
[[nodiscard]] Fields grpc_ok_trailers();

// Encodes `trailers` as the last envelope of the body, which is where gRPC-Web carries them.
[[nodiscard]] std::string grpc_web_trailers(const Fields& trailers);

// Validates the grpc-timeout header. Returns the deadline, or nullopt if the client set none.
[[nodiscard]] base::Result<std::optional<node::Deadline>> check_grpc_headers(const Request& request);

// Decodes the value of a grpc-message trailer.
[[nodiscard]] std::string percent_decoded(std::string_view text);

// Parses a grpc-timeout value such as "250m" (250 milliseconds): at most eight digits and a unit. Returns
// nullopt if the text is malformed.
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_grpc_timeout(std::string_view text);

}  // namespace parley::gateway
