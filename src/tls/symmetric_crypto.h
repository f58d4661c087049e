// Key derivation and authenticated encryption with shared secrets. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace parley::tls {

inline constexpr std::size_t kAes128KeyBytes = 16;
inline constexpr std::size_t kGcmNonceBytes = 12;
inline constexpr std::size_t kGcmTagBytes = 16;

// Derives `size_bytes` bytes from `secret` with HKDF-SHA-256 (RFC 5869). No argument may be empty.
[[nodiscard]] std::string hkdf_sha256(std::string_view secret, std::string_view salt, std::string_view info,
                                      std::size_t size_bytes);

// Returns the ciphertext, followed by the authentication tag. Never use one key and nonce twice, because that
// reveals the XOR of the two plaintexts and allows forgery.
[[nodiscard]] std::string encrypt_aes128_gcm(std::string_view key, std::string_view nonce,
                                             std::string_view plaintext);

}  // namespace parley::tls
