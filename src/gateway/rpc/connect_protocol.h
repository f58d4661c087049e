// Error encoding and request headers of the Connect RPC protocol, which works over HTTP/1.1 and HTTP/2. These
// functions do no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/http/http_message.h"
#include "node/api/chat_node.h"

namespace parley::gateway {

// Returns Connect's name for an error code, such as "not_found".
[[nodiscard]] std::string_view connect_code_name(base::Code code);
// Returns the HTTP status with which a unary call reports `code`.
[[nodiscard]] unsigned http_status(base::Code code);

// Returns an error body of the form {"code":…,"message":…,"details":[ErrorInfo]}. Connect encodes errors as
// JSON even if the request used protobuf.
[[nodiscard]] std::string error_json(const base::Error& error);
[[nodiscard]] Response error_response(const base::Error& error);

// Validates the protocol version and timeout headers. Returns the deadline, or nullopt if the client set
// none.
[[nodiscard]] base::Result<std::optional<node::Deadline>> check_connect_headers(const Request& request);

// Returns the last envelope of a Connect stream, which carries the stream's final status.
[[nodiscard]] std::string connect_end_of_stream(const base::Error& status);

}  // namespace parley::gateway
