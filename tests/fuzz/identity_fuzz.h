// Fuzz targets for the data that a login receives from a passkey, a sign-on provider or a person.
#pragma once

#include <string_view>

namespace parley {

// Parses the input as a WebAuthn attestation object, public key, authenticator data and client data.
void fuzz_passkey(std::string_view bytes);
// The input's first line is an ID token. The rest is a JSON object, which serves as both the provider's key
// set and a token's claims.
void fuzz_id_token(std::string_view bytes);
// Uses the input as a code from an authenticator app, and as a recovery code.
void fuzz_typed_code(std::string_view bytes);

}  // namespace parley
