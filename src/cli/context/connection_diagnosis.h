// Finds out why a call could not connect to any server. The diagnosis looks for a host name that does not
// resolve, a mismatch in the TLS settings, and the web app's port given in place of the client port.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "tls/types.h"

namespace parley::cli {

// Looks for the causes of a failure to connect to `servers`. If it finds none, returns the error text
// `message` unchanged. Otherwise returns `message` followed by the causes, or only the causes if there is
// just one server. Blocks for at most about three seconds.
[[nodiscard]] std::string explain_connection_failure(const std::string& message,
                                                     const std::vector<base::Address>& servers,
                                                     const std::optional<tls::Trust>& trust);

}  // namespace parley::cli
