// Finds out which of several HTTP addresses serves Parley's web app, by probing all of them in parallel. A
// probe of a plaintext address requests /readyz, which needs no login.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "base/net/web_address.h"

namespace parley::cli {

// Returns the index of the first candidate that is a ready node, or else of the first that is a running node.
// Other HTTP servers are ignored. An HTTPS candidate gets no request, and counts as running if it accepts the
// connection. Returns nullopt if no node accepts a connection within `connect_timeout` and responds within
// `timeout`.
[[nodiscard]] std::optional<std::size_t> find_web_app(const std::vector<base::WebAddress>& candidates,
                                                      std::chrono::milliseconds timeout,
                                                      std::chrono::milliseconds connect_timeout);

}  // namespace parley::cli
