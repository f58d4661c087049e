// Fetches a public HTTP resource from a node, such as /readyz. The request tries TLS first, and plaintext if
// the handshake fails. It contains no secret, so any certificate is accepted. The call blocks.
#pragma once

#include <chrono>
#include <expected>
#include <string>

#include "base/net/address.h"

namespace parley::http_client {

// Returns the body of the response to GET `path`, whatever the HTTP status. Stops reading after 1 MiB.
// If the connection closes after the headers, returns the part of the body that has arrived. The error is a
// message for the user.
[[nodiscard]] std::expected<std::string, std::string> get(const base::Address& node, const std::string& path,
                                                          std::chrono::steady_clock::time_point deadline);

}  // namespace parley::http_client
