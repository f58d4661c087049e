// Helpers for checking listen addresses and for explaining why listening failed.
#pragma once

#include <string>

#include "base/net/address.h"

namespace parley::base {

// Returns true if the host is 0.0.0.0 or ::, in any spelling.
[[nodiscard]] bool is_wildcard_address(const Address& address);

// Returns a message for the operator that explains an errno value from bind().
[[nodiscard]] std::string describe_bind_error(int error_number);

}  // namespace parley::base
