// Logs people in at an OpenID Connect provider, using the authorization code flow with PKCE. The client keeps
// no state about a login, so one node can begin a login and another can finish it.
// Thread-safe. Every method can block on requests to the provider.
#pragma once

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "identity/error.h"
#include "identity/oidc_types.h"
#include "outbound/sender.h"

namespace parley::identity {

class ProviderCache;

class OidcClient {
 public:
  // `sender` must outlive the client. If `trusted_cas_pem` is empty, the system's CAs are trusted.
  OidcClient(outbound::Sender& sender, std::string trusted_cas_pem);
  ~OidcClient();

  // Fetches the provider's configuration and keys, bypassing the cache, and checks that they are usable. Only
  // a login can show whether the provider accepts the client id and secret.
  [[nodiscard]] Result<void> check(const OidcSettings& settings, std::int64_t unix_ms,
                                   const std::stop_token& stop);

  // Returns the URL of the provider's login page.
  [[nodiscard]] Result<std::string> authorization_url(const OidcSettings& settings,
                                                      const LoginAttempt& attempt, std::int64_t unix_ms,
                                                      const std::stop_token& stop);

  // After a login, the provider redirects the browser back with the parameters `code` and `state`. This
  // method exchanges `code` for a verified identity. The caller must already have checked `state`. A provider
  // accepts a code only once, so after any error the login may have to begin again.
  [[nodiscard]] Result<Identity> redeem(const OidcSettings& settings, const LoginAttempt& attempt,
                                        std::string_view code, std::int64_t unix_ms,
                                        const std::stop_token& stop);

 private:
  outbound::Sender& sender_;
  const std::string trusted_cas_pem_;
  const std::unique_ptr<ProviderCache> cache_;
};

}  // namespace parley::identity
