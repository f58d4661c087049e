// Verifies passkeys as a second factor (WebAuthn Level 2, sections 7.1 and 7.2). The supported algorithms are
// ES256 (-7), EdDSA (-8) and RS256 (-257). Challenges, ids, keys and responses are raw bytes, not base64url.
// Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "identity/error.h"

namespace parley::identity {

inline constexpr std::size_t kMaxCredentialIdBytes = 1023;
inline constexpr std::size_t kMaxPublicKeyBytes = 2048;

// The website to which a passkey belongs.
struct RelyingParty {
  std::string id;      // The host name, such as "chat.example.org".
  std::string origin;  // As a browser writes it, such as "https://chat.example.org:8443".
};

// Accepts the origins on which browsers offer passkeys: HTTPS with a host name, or HTTP on localhost.
[[nodiscard]] Result<RelyingParty> relying_party_of(std::string_view origin);

struct Passkey {
  std::string credential_id;
  std::string public_key;  // A COSE key (RFC 9052).
  std::uint32_t sign_count = 0;
};

// Verifies the response to navigator.credentials.create(). The attestation statement is not checked, so any
// make of authenticator is accepted.
[[nodiscard]] Result<Passkey> verify_registration(const RelyingParty& party, std::string_view challenge,
                                                  std::string_view client_data_json,
                                                  std::string_view attestation_object);

// The response to navigator.credentials.get().
struct Assertion {
  std::string client_data_json;
  std::string authenticator_data;
  std::string signature;
};

// Verifies the assertion with the registered Passkey::public_key, and returns the authenticator's sign count.
// A count that rises with each login would reveal a replayed assertion, but synchronized passkeys usually
// report zero. To prevent a replay, the caller must therefore accept each challenge only once.
[[nodiscard]] Result<std::uint32_t> verify_assertion(const RelyingParty& party, std::string_view challenge,
                                                     std::string_view public_key, const Assertion& assertion);

}  // namespace parley::identity
