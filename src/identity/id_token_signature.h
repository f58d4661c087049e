// Reads a provider's public keys (RFC 7517), and verifies the signatures of ID tokens (RFC 7515) with cjose.
// Private to this layer, and thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "identity/error.h"
#include "identity/json_fields.h"

namespace parley::identity {

struct SigningKey {
  std::string id;
  std::string type;       // "RSA", or the name of an elliptic curve.
  std::string algorithm;  // Empty if the provider does not restrict the key to one algorithm.
  std::string jwk;
};

[[nodiscard]] bool is_supported_algorithm(std::string_view algorithm);

// Skips keys that suit no supported algorithm, or that are weak, malformed or meant for encryption.
[[nodiscard]] std::vector<SigningKey> read_signing_keys(const Json& key_set);

// Returns the token's claims if one of the keys has signed them. Keys and URLs within the token are ignored.
[[nodiscard]] Result<Json> verify_token_signature(std::string_view token,
                                                  const std::vector<SigningKey>& keys);

}  // namespace parley::identity
