// Finds out why a call could not connect to any server. It checks for a host name that does not resolve, a
// mismatch in the TLS settings, and the web app's port given in place of the client port.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "tls/types.h"

namespace parley::cli {

// Returns `message` followed by the causes found, or unchanged if none was found. If there is only one
// server, the causes replace `message`. Blocks for at most about three seconds.
[[nodiscard]] std::string explain_connection_failure(const std::string& message,
                                                     const std::vector<base::Address>& servers,
                                                     const std::optional<tls::Trust>& trust);

}  // namespace parley::cli
