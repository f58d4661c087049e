#include "chat/model/session_token.h"

#include <sodium.h>

#include <algorithm>
#include <cstddef>

#include "base/base64.h"
#include "base/ensure.h"

namespace parley::chat {
namespace {

constexpr std::size_t kSecretBytes = 32;
constexpr std::size_t kTagBytes = 8;
constexpr std::size_t kTokenBytes = kSecretBytes + kTagBytes;
constexpr std::string_view kKeyPurpose = "parley token key 1";

using TokenBytes = std::array<std::uint8_t, kTokenBytes>;

// Returns a token's authentication tag: the keyed BLAKE2b hash of `secret`, truncated to 64 bits. This length
// is enough, because a token with a forged tag still fails the lookup in the session table.
std::array<std::uint8_t, kTagBytes> compute_token_tag(const TokenKey& key, const std::uint8_t* secret) {
  std::array<std::uint8_t, crypto_generichash_BYTES_MIN> full{};
  const int failed =
      crypto_generichash(full.data(), full.size(), secret, kSecretBytes, key.bytes.data(), key.bytes.size());
  base::ensure(failed == 0, "BLAKE2b must accept a 32-byte key");
  std::array<std::uint8_t, kTagBytes> tag{};
  std::copy_n(full.begin(), tag.size(), tag.begin());
  return tag;
}

SessionHash hash_secret(const std::uint8_t* secret) {
  SessionHash hash;
  static_assert(sizeof(hash.bytes) == crypto_hash_sha256_BYTES);
  crypto_hash_sha256(hash.bytes.data(), secret, kSecretBytes);
  return hash;
}

}  // namespace

TokenKey derive_token_key(std::string_view state_seed) {
  TokenKey key;
  crypto_generichash_state state;
  const auto* seed = reinterpret_cast<const unsigned char*>(state_seed.data());
  const auto* purpose = reinterpret_cast<const unsigned char*>(kKeyPurpose.data());
  const bool done = crypto_generichash_init(&state, nullptr, 0, key.bytes.size()) == 0 &&
                    crypto_generichash_update(&state, purpose, kKeyPurpose.size()) == 0 &&
                    crypto_generichash_update(&state, seed, state_seed.size()) == 0 &&
                    crypto_generichash_final(&state, key.bytes.data(), key.bytes.size()) == 0;
  base::ensure(done, "BLAKE2b hashing must not fail");
  return key;
}

NewToken make_token(const TokenKey& key, const std::array<std::uint8_t, 32>& random) {
  TokenBytes bytes{};
  std::copy(random.begin(), random.end(), bytes.begin());
  const auto tag = compute_token_tag(key, random.data());
  std::copy(tag.begin(), tag.end(), bytes.begin() + kSecretBytes);
  NewToken token;
  token.hash = hash_secret(random.data());
  token.text = base::to_base64({reinterpret_cast<const char*>(bytes.data()), bytes.size()},
                               base::Base64Variant::url_unpadded);
  return token;
}

std::optional<SessionHash> check_token(const TokenKey& key, std::string_view text) {
  TokenBytes bytes{};
  if (!base::from_base64_into(bytes, text, base::Base64Variant::url_unpadded)) {
    return std::nullopt;
  }
  const auto tag = compute_token_tag(key, bytes.data());
  if (sodium_memcmp(tag.data(), bytes.data() + kSecretBytes, tag.size()) != 0) {
    return std::nullopt;
  }
  return hash_secret(bytes.data());
}

}  // namespace parley::chat
