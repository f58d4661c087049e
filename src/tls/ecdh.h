// Elliptic-curve Diffie-Hellman (ECDH) on the curve P-256. Public keys are uncompressed points: the byte 4,
// followed by both coordinates. Thread-safe, because an EcdhKey is immutable.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "tls/types.h"

struct evp_pkey_st;  // NOLINT(readability-identifier-naming): OpenSSL's name for EVP_PKEY

namespace parley::tls {

inline constexpr std::size_t kP256PublicKeyBytes = 65;
inline constexpr char kUncompressedPointPrefix = '\x04';

// Returns true if `bytes` is an uncompressed point that lies on the curve.
[[nodiscard]] bool is_p256_public_key(std::string_view bytes);

// A key pair. Unlike the signing keys of tls/p256_keys.h, it is never converted to PEM, because it is not
// stored and that conversion costs more than the key agreement.
class EcdhKey {
 public:
  [[nodiscard]] static EcdhKey generate();
  // Imports a pair whose private key is a big-endian number of 32 bytes. Fails unless the keys match.
  [[nodiscard]] static Result<EcdhKey> from_bytes(std::string_view private_key, std::string_view public_key);

  [[nodiscard]] const std::string& public_key() const { return public_key_; }
  // Returns the 32-byte secret that both parties can compute. Fails if `other_public_key` is invalid.
  [[nodiscard]] Result<std::string> shared_secret(std::string_view other_public_key) const;

 private:
  explicit EcdhKey(std::shared_ptr<evp_pkey_st> key);

  std::shared_ptr<evp_pkey_st> key_;
  std::string public_key_;
};

}  // namespace parley::tls
