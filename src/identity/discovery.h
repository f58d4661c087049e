// Fetches a provider's endpoints and keys (OpenID Connect Discovery 1.0). Private to this layer, and
// thread-safe.
#pragma once

#include <string>
#include <vector>

#include "identity/id_token_signature.h"
#include "identity/provider_http.h"

namespace parley::identity {

struct Provider {
  std::string authorization_endpoint;
  std::string token_endpoint;
  std::string userinfo_endpoint;  // Empty if the provider has none.
  bool accepts_secret_basic = false;
  bool accepts_secret_post = false;
  std::vector<SigningKey> keys;
};

[[nodiscard]] Result<Provider> discover_provider(const ProviderHttp& http, const std::string& issuer);

}  // namespace parley::identity
