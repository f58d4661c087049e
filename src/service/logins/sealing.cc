#include "service/logins/sealing.h"

#include <sodium.h>

#include <utility>

#include "base/unsigned_bytes.h"

namespace parley::service {
namespace {

constexpr std::size_t kSealNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kSealOverheadBytes = kSealNonceBytes + crypto_aead_xchacha20poly1305_ietf_ABYTES;

}  // namespace

// A sealed value consists of the nonce, the ciphertext and the authentication tag.
std::string seal(const LoginKey& key, SealPurpose purpose, std::string_view plaintext) {
  const std::uint8_t associated_data = std::to_underlying(purpose);
  std::string sealed(plaintext.size() + kSealOverheadBytes, '\0');
  randombytes_buf(sealed.data(), kSealNonceBytes);
  crypto_aead_xchacha20poly1305_ietf_encrypt(
      base::writable_unsigned_bytes(sealed) + kSealNonceBytes, nullptr, base::unsigned_bytes(plaintext),
      plaintext.size(), &associated_data, 1, nullptr, base::unsigned_bytes(sealed), key.bytes.data());
  return sealed;
}

std::optional<std::string> unseal(const LoginKey& key, SealPurpose purpose, std::string_view sealed) {
  if (sealed.size() < kSealOverheadBytes) {
    return std::nullopt;
  }
  const std::uint8_t associated_data = std::to_underlying(purpose);
  const std::string_view ciphertext = sealed.substr(kSealNonceBytes);
  std::string plaintext(sealed.size() - kSealOverheadBytes, '\0');
  if (crypto_aead_xchacha20poly1305_ietf_decrypt(
          base::writable_unsigned_bytes(plaintext), nullptr, nullptr, base::unsigned_bytes(ciphertext),
          ciphertext.size(), &associated_data, 1, base::unsigned_bytes(sealed), key.bytes.data()) != 0) {
    return std::nullopt;
  }
  return plaintext;
}

std::string new_login_secret() {
  std::string secret(32, '\0');
  randombytes_buf(secret.data(), secret.size());
  return secret;
}

std::array<std::uint8_t, 32> sha256_of(std::string_view bytes) {
  std::array<std::uint8_t, 32> hash{};
  crypto_hash_sha256(hash.data(), base::unsigned_bytes(bytes), bytes.size());
  return hash;
}

}  // namespace parley::service
