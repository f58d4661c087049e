// The Connect protocol, over HTTP/1.1 and HTTP/2: its errors and headers. Knows no connection. Private to
// gateway. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/http.h"
#include "node/chat_node.h"

namespace parley::gateway {

// "not_found" and so on, and the status of an answer that is no stream.
[[nodiscard]] std::string_view code_name(base::Code code);
[[nodiscard]] unsigned http_status(base::Code code);

// {"code":…,"message":…,"details":[ErrorInfo]}: the body of an error, whatever the request's codec was.
[[nodiscard]] std::string error_json(const base::Error& error);
[[nodiscard]] Response error_response(const base::Error& error);

// Checks the protocol version, and returns the deadline.
[[nodiscard]] base::Result<std::optional<node::Deadline>> check_connect_headers(const Request& request);

// The last envelope of a stream, which says why it ended.
[[nodiscard]] std::string end_of_stream(const base::Error& why);

}  // namespace parley::gateway
