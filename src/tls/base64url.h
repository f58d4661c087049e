// Converts keys, signatures and tokens to base64url (RFC 4648, section 5), the text form that they have in
// ACME and Web Push. Any thread may call these functions.
#pragma once

#include <string>
#include <string_view>

namespace parley::tls {

[[nodiscard]] std::string base64url(std::string_view bytes);  // Without padding.

}  // namespace parley::tls
