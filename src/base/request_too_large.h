// Builds the error for a request that exceeds kMaxRequestBytes. The client library returns this error instead
// of sending such a request. A node's HTTP/1 and HTTP/2 servers respond with the same error if they receive
// such a request.
#pragma once

#include <cstddef>
#include <optional>

#include "base/error.h"

namespace parley::base {

// Returns INVALID_ARGUMENT with the reason REQUEST_TOO_LARGE. Pass nullopt if the request's size is unknown.
[[nodiscard]] Error request_too_large(std::optional<std::size_t> size_bytes);

}  // namespace parley::base
