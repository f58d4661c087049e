// Signing keys for ECDSA on the curve P-256, which JSON Web Signature calls ES256.
// Any thread may call these functions.
#pragma once

#include <string>
#include <string_view>

#include "tls/types.h"

namespace parley::tls {

// Returns a new private key in PEM.
[[nodiscard]] std::string generate_p256_key();

// The coordinates of a public key, as big-endian numbers of 32 bytes each.
struct P256Point {
  std::string x;
  std::string y;
};
[[nodiscard]] Result<P256Point> public_point_of(std::string_view key_pem);

// Returns the 64 bytes of an ES256 signature: the numbers r and s (RFC 7518, section 3.4).
[[nodiscard]] Result<std::string> sign_es256(std::string_view key_pem, std::string_view bytes);

}  // namespace parley::tls
