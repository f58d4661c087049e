#include "identity/token_request.h"

#include "base/base64.h"
#include "base/text/percent_encoding.h"

namespace parley::identity {
namespace {

constexpr std::string_view kTokenResource = "ID token";

outbound::Request build_token_request(const Provider& provider, const OidcSettings& settings, FormFields form,
                                      bool uses_basic) {
  outbound::Headers headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  if (uses_basic) {
    // Unlike plain HTTP, OAuth percent-encodes both parts (RFC 6749, section 2.3.1).
    const std::string credentials =
        base::percent_encode(settings.client_id) + ":" + base::percent_encode(settings.client_secret);
    headers.emplace_back("Authorization",
                         "Basic " + base::to_base64(credentials, base::Base64Variant::standard_padded));
  } else {
    form.emplace_back("client_id", settings.client_id);
    if (!settings.client_secret.empty()) {
      form.emplace_back("client_secret", settings.client_secret);
    }
  }
  return {.method = "POST",
          .url = provider.token_endpoint,
          .headers = std::move(headers),
          .body = encode_form(form)};
}

std::string oauth_error_of(const outbound::Response& response) {
  const auto body = parse_json_object(response.body);
  return body ? text_member(*body, "error") : std::string();
}

bool is_client_rejected(const outbound::Response& response) {
  const std::string error = oauth_error_of(response);
  return response.status == 401 || error == "invalid_client" || error == "unauthorized_client";
}

Result<Tokens> read_tokens(const outbound::Response& response) {
  if (oauth_error_of(response) == "invalid_grant") {
    return invalid(
        "The provider rejected the login code, which may have expired or been used already. Log in again.");
  }
  if (is_client_rejected(response)) {
    return invalid(
        "The provider rejected the client ID or the client secret. An admin needs to check the single "
        "sign-on settings.");
  }
  const auto body = read_json_response(response, kTokenResource);
  if (!body) {
    return std::unexpected(body.error());
  }
  Tokens tokens{.id_token = text_member(*body, "id_token"),
                .access_token = text_member(*body, "access_token")};
  if (tokens.id_token.empty()) {
    return invalid("The provider sent no ID token. Allow the scope \"openid\" for this client.");
  }
  return tokens;
}

}  // namespace

Result<Tokens> request_tokens(const ProviderHttp& http, const Provider& provider,
                              const OidcSettings& settings, const LoginAttempt& attempt,
                              std::string_view code) {
  const FormFields form = {{"grant_type", "authorization_code"},
                           {"code", std::string(code)},
                           {"redirect_uri", attempt.redirect_uri},
                           {"code_verifier", attempt.code_verifier}};
  const bool uses_basic = !settings.client_secret.empty() && provider.accepts_secret_basic;
  auto response = http.send(build_token_request(provider, settings, form, uses_basic), kTokenResource);
  // If the provider rejects the client secret in a Basic Authorization header, send the secret in the form
  // instead. A provider such as Authelia advertises both ways, but allows each client only one of them.
  if (response && uses_basic && provider.accepts_secret_post && is_client_rejected(*response)) {
    response = http.send(build_token_request(provider, settings, form, /*uses_basic=*/false), kTokenResource);
  }
  if (!response) {
    return std::unexpected(response.error());
  }
  return read_tokens(*response);
}

}  // namespace parley::identity
