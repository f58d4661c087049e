// Validates the claims of an ID token, and builds an Identity from them. Private to this layer, and
// thread-safe.
#pragma once

#include <cstdint>
#include <string_view>

#include "identity/error.h"
#include "identity/json_fields.h"
#include "identity/oidc_types.h"

namespace parley::identity {

// Checks the issuer, audience, nonce, subject and validity period of an ID token (OpenID Connect Core,
// section 3.1.3.7). The caller must have verified the token's signature.
[[nodiscard]] Result<void> check_token_claims(const Json& claims, const OidcSettings& settings,
                                              std::string_view nonce, std::int64_t unix_ms);

// Merges two JSON objects of claims. If both have a claim, the signed token's value is used. The email
// address is dropped if either object marks it as unverified.
[[nodiscard]] Identity make_identity(const Json& token_claims, const Json& user_info);

}  // namespace parley::identity
