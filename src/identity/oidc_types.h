// The values that describe a login with OpenID Connect and its result.
#pragma once

#include <string>
#include <string_view>

namespace parley::identity {

struct OidcSettings {
  std::string issuer;
  std::string client_id;
  std::string client_secret;  // Empty for a public client.
  std::string scopes;         // Requested in addition to "openid profile email", and separated by spaces.
};

// OidcClient::authorization_url() and redeem() must receive the same values for one login. All except
// `redirect_uri` must be unguessable ASCII text, such as 32 random bytes in base64url.
struct LoginAttempt {
  std::string redirect_uri;
  std::string state;
  std::string nonce;
  std::string code_verifier;  // 43 to 128 letters, digits and "-._~" (RFC 7636).
};

// The provider's description of a person. Only `subject` is always present, and only `subject` identifies
// the person. The other texts are valid UTF-8, but are otherwise unchecked.
struct Identity {
  std::string subject;
  std::string preferred_username;
  std::string name;
  std::string email;        // Empty if the provider marks the address as unverified.
  std::string claims_json;  // A JSON object with all claims, except an unverified `email`.

  // Returns whether the claim is a string, boolean or number equal to `value`, or an array with such an
  // element. If no claim has this literal name, the name is read as a path, such as "realm_access.roles".
  [[nodiscard]] bool has_claim(std::string_view claim, std::string_view value) const;
};

}  // namespace parley::identity
