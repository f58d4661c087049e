// The errors with which the gateway itself rejects a request, before the request reaches the service.
#pragma once

#include <string>

#include "base/error.h"

namespace parley::gateway {

[[nodiscard]] base::Error malformed_http(std::string message);
[[nodiscard]] base::Error malformed_request(std::string message);
[[nodiscard]] base::Error unsupported_compression();
[[nodiscard]] base::Error corrupt_gzip();
[[nodiscard]] base::Error inflated_too_large();
[[nodiscard]] base::Error request_too_slow();
[[nodiscard]] base::Error too_many_uploads();
[[nodiscard]] base::Error too_many_connections();
[[nodiscard]] base::Error tls_only();
// The error for exceeding a limit on the streams that can be opened without a token. `stream_kind` names the
// kind of stream in the error message.
[[nodiscard]] base::Error too_many_streams(const std::string& stream_kind);

}  // namespace parley::gateway
