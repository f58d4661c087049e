// Exchanges an authorization code for tokens (RFC 6749, section 4.1.3). Private to this layer, and
// thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "identity/discovery.h"
#include "identity/oidc_types.h"

namespace parley::identity {

struct Tokens {
  std::string id_token;  // Not yet verified.
  std::string access_token;
};

[[nodiscard]] Result<Tokens> request_tokens(const ProviderHttp& http, const Provider& provider,
                                            const OidcSettings& settings, const LoginAttempt& attempt,
                                            std::string_view code);

}  // namespace parley::identity
