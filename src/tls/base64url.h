// Converts keys, signatures and tokens to and from base64url (RFC 4648, section 5), their text form in ACME,
// Web Push, OpenID Connect and passkeys. Any thread may call these functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley::tls {

[[nodiscard]] std::string base64url(std::string_view bytes);  // Without padding.

// Decodes base64url or standard base64, with or without padding. Returns nullopt for any other text.
[[nodiscard]] std::optional<std::string> from_any_base64(std::string_view text);

}  // namespace parley::tls
