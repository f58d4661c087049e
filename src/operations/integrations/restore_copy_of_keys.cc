#include "operations/integrations/restore_copy_of_keys.h"

#include <sodium.h>

#include <array>
#include <cstddef>

#include "base/ensure.h"

namespace parley::operations {
namespace {

// A sealed copy is this format byte, a random salt for Argon2id, a random nonce, and the ciphertext of
// libsodium's secretbox.
constexpr char kCopyFormat = 1;
constexpr std::size_t kCopySaltOffset = 1;
constexpr std::size_t kCopyNonceOffset = kCopySaltOffset + crypto_pwhash_SALTBYTES;
constexpr std::size_t kCopyHeaderBytes = kCopyNonceOffset + crypto_secretbox_NONCEBYTES;
constexpr std::size_t kCopyOverheadBytes = kCopyHeaderBytes + crypto_secretbox_MACBYTES;

using CopyKey = std::array<unsigned char, crypto_secretbox_KEYBYTES>;

base::Result<CopyKey> derive_copy_key(std::string_view backup_key, const unsigned char* salt) {
  // These two parameters are part of the format. They equal those of a backup repository.
  constexpr unsigned kPasses = 3;
  constexpr std::size_t kMemoryBytes = std::size_t{32} << 20U;
  CopyKey key{};
  if (crypto_pwhash(key.data(), key.size(), backup_key.data(), backup_key.size(), salt, kPasses, kMemoryBytes,
                    crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return std::unexpected(base::refused(base::Code::resource_exhausted, "OVERLOADED",
                                         "There is not enough memory to derive a key from the backup key."));
  }
  return key;
}

}  // namespace

base::Result<std::string> seal_restore_copy(std::string_view plaintext, std::string_view backup_key) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  std::string sealed(kCopyOverheadBytes + plaintext.size(), kCopyFormat);
  auto* const bytes = reinterpret_cast<unsigned char*>(sealed.data());
  randombytes_buf(bytes + kCopySaltOffset, kCopyHeaderBytes - kCopySaltOffset);
  const auto key = derive_copy_key(backup_key, bytes + kCopySaltOffset);
  if (!key) {
    return std::unexpected(key.error());
  }
  crypto_secretbox_easy(bytes + kCopyHeaderBytes, reinterpret_cast<const unsigned char*>(plaintext.data()),
                        plaintext.size(), bytes + kCopyNonceOffset, key->data());
  return sealed;
}

base::Result<std::optional<std::string>> open_restore_copy(std::string_view sealed,
                                                           std::string_view backup_key) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  if (sealed.size() < kCopyOverheadBytes || sealed.front() != kCopyFormat) {
    return std::nullopt;
  }
  const auto* const bytes = reinterpret_cast<const unsigned char*>(sealed.data());
  const auto key = derive_copy_key(backup_key, bytes + kCopySaltOffset);
  if (!key) {
    return std::unexpected(key.error());
  }
  std::string plaintext(sealed.size() - kCopyOverheadBytes, '\0');
  if (crypto_secretbox_open_easy(reinterpret_cast<unsigned char*>(plaintext.data()), bytes + kCopyHeaderBytes,
                                 sealed.size() - kCopyHeaderBytes, bytes + kCopyNonceOffset,
                                 key->data()) != 0) {
    return std::nullopt;
  }
  return plaintext;
}

}  // namespace parley::operations
