#include "identity/oidc_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "identity/id_token_claims.h"
#include "identity/provider_cache.h"
#include "identity/token_request.h"
#include "tls/base64url.h"
#include "tls/openssl.h"

namespace parley::identity {
namespace {

constexpr std::size_t kMaxLoginCodeBytes = 8192;

std::string requested_scopes(const OidcSettings& settings) {
  std::vector<std::string> scopes = {"openid", "profile", "email"};
  std::istringstream extra(settings.scopes);
  for (std::string scope; extra >> scope;) {
    if (std::ranges::find(scopes, scope) == scopes.end()) {
      scopes.push_back(scope);
    }
  }
  return fmt::to_string(fmt::join(scopes, " "));
}

// Fetches the person's claims from the provider's user info endpoint, if it has one. If the request fails,
// the login fails too. A claim can determine whether a person is an admin, so a login with missing claims
// could remove the person's admin rights.
Result<Json> fetch_user_info(const ProviderHttp& http, const Provider& provider, const Tokens& tokens,
                             std::string_view subject) {
  if (provider.userinfo_endpoint.empty()) {
    return Json::object();
  }
  auto info = http.fetch_json(
      {.url = provider.userinfo_endpoint, .headers = {{"Authorization", "Bearer " + tokens.access_token}}},
      "user info");
  if (info && text_member(*info, "sub") != subject) {
    return invalid("The provider's user info has a different subject than the ID token.");
  }
  return info;
}

}  // namespace

OidcClient::OidcClient(outbound::Sender& sender, std::string trusted_cas_pem)
    : sender_(sender),
      trusted_cas_pem_(std::move(trusted_cas_pem)),
      cache_(std::make_unique<ProviderCache>()) {}

OidcClient::~OidcClient() = default;

Result<void> OidcClient::check(const OidcSettings& settings, std::int64_t unix_ms,
                               const std::stop_token& stop) {
  if (settings.client_id.empty()) {
    return invalid("Enter the client ID that the provider has assigned to this chat.");
  }
  const auto provider = cache_->refresh({sender_, trusted_cas_pem_, stop}, settings.issuer, unix_ms);
  if (!provider) {
    return std::unexpected(provider.error());
  }
  if (!settings.client_secret.empty() && !provider->accepts_secret_basic && !provider->accepts_secret_post) {
    return invalid(
        "The provider accepts no client secret. Enable client_secret_basic or client_secret_post there.");
  }
  return {};
}

Result<std::string> OidcClient::authorization_url(const OidcSettings& settings, const LoginAttempt& attempt,
                                                  std::int64_t unix_ms, const std::stop_token& stop) {
  const auto provider = cache_->get({sender_, trusted_cas_pem_, stop}, settings.issuer, unix_ms);
  if (!provider) {
    return std::unexpected(provider.error());
  }
  const std::string& endpoint = provider->authorization_endpoint;
  return endpoint + (endpoint.contains('?') ? "&" : "?") +
         encode_form({{"response_type", "code"},
                      {"client_id", settings.client_id},
                      {"redirect_uri", attempt.redirect_uri},
                      {"scope", requested_scopes(settings)},
                      {"state", attempt.state},
                      {"nonce", attempt.nonce},
                      {"code_challenge", tls::base64url(tls::sha256(attempt.code_verifier))},
                      {"code_challenge_method", "S256"}});
}

Result<Identity> OidcClient::redeem(const OidcSettings& settings, const LoginAttempt& attempt,
                                    std::string_view code, std::int64_t unix_ms,
                                    const std::stop_token& stop) {
  if (code.empty() || code.size() > kMaxLoginCodeBytes) {
    return invalid("The provider's login code is missing or too long. Log in again.");
  }
  const ProviderHttp http{sender_, trusted_cas_pem_, stop};
  const auto provider = cache_->get(http, settings.issuer, unix_ms);
  if (!provider) {
    return std::unexpected(provider.error());
  }
  const auto tokens = request_tokens(http, *provider, settings, attempt, code);
  if (!tokens) {
    return std::unexpected(tokens.error());
  }
  auto claims = verify_token_signature(tokens->id_token, provider->keys);
  if (!claims) {
    // The provider may have rotated its key, even under the same key id, so fetch its keys again. This needs
    // no rate limit, because a client cannot trigger it with a forged token: the token came directly from the
    // provider, in exchange for a valid code.
    const auto refreshed = cache_->refresh(http, settings.issuer, unix_ms);
    if (!refreshed) {
      return std::unexpected(refreshed.error());
    }
    claims = verify_token_signature(tokens->id_token, refreshed->keys);
  }
  if (!claims) {
    return std::unexpected(claims.error());
  }
  if (const auto checked = check_token_claims(*claims, settings, attempt.nonce, unix_ms); !checked) {
    return std::unexpected(checked.error());
  }
  const auto user_info = fetch_user_info(http, *provider, *tokens, text_member(*claims, "sub"));
  if (!user_info) {
    return std::unexpected(user_info.error());
  }
  return make_identity(*claims, *user_info);
}

}  // namespace parley::identity
