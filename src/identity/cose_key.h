// Imports the public keys of passkeys into OpenSSL, and verifies their signatures. Private to this layer, and
// thread-safe.
#pragma once

#include <string_view>

#include "identity/error.h"
#include "tls/openssl.h"

namespace parley::identity {

// Accepts ES256 on P-256, EdDSA on Ed25519, and RS256 with 2,048 to 8,192 bits.
[[nodiscard]] Result<tls::Key> read_cose_key(std::string_view bytes);

// An ES256 signature is in DER, as WebAuthn requires.
[[nodiscard]] bool is_passkey_signature_valid(EVP_PKEY& key, std::string_view message,
                                              std::string_view signature);

}  // namespace parley::identity
