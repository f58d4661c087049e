// gRPC, over HTTP/2, and gRPC-Web, over either: how a call ends, and its headers. Knows no connection.
// Private to gateway. Owned by: nobody. Any thread.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/http.h"
#include "node/chat_node.h"

namespace parley::gateway {

// grpc-status and what belongs to it. A code of ok: it was done.
[[nodiscard]] Fields grpc_status(const base::Error& error);
[[nodiscard]] Fields grpc_done();

// Their place in gRPC-Web: the last envelope of the body.
[[nodiscard]] std::string grpc_web_trailers(const Fields& trailers);

// Returns the deadline.
[[nodiscard]] base::Result<std::optional<node::Deadline>> check_grpc_headers(const Request& request);

// Text of grpc-message.
[[nodiscard]] std::string percent_decoded(std::string_view text);

// "250m": a number of at most eight digits, and its unit. Nothing: it is none.
[[nodiscard]] std::optional<std::chrono::nanoseconds> grpc_timeout(std::string_view text);

}  // namespace parley::gateway
