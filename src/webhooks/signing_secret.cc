#include "webhooks/signing_secret.h"

#include <fmt/format.h>
#include <sodium.h>

#include "base/ensure.h"
#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"

namespace parley::webhooks {
namespace {

constexpr std::string_view kSecretPrefix = "whsec_";
constexpr std::size_t kGeneratedKeyBytes = 32;
constexpr std::size_t kMinKeyBytes = 24;
constexpr std::size_t kMaxKeyBytes = 64;
constexpr int kBase64Variant = sodium_base64_VARIANT_ORIGINAL;

const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* writable_bytes(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

std::string to_base64(std::string_view bytes) {
  std::string text(sodium_base64_encoded_len(bytes.size(), kBase64Variant), '\0');
  sodium_bin2base64(text.data(), text.size(), unsigned_bytes(bytes), bytes.size(), kBase64Variant);
  text.pop_back();  // The terminating zero.
  return text;
}

}  // namespace

SigningSecret SigningSecret::generate() {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  std::string key(kGeneratedKeyBytes, '\0');
  randombytes_buf(key.data(), key.size());
  return SigningSecret(std::move(key));
}

std::expected<SigningSecret, std::string> SigningSecret::parse(std::string_view text) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  const std::string normalized = base::normalize_text(text);
  std::string_view encoded = base::trimmed(normalized);
  if (!encoded.starts_with(kSecretPrefix)) {
    return std::unexpected(fmt::format("the secret must begin with {}", kSecretPrefix));
  }
  encoded.remove_prefix(kSecretPrefix.size());
  std::string key(encoded.size(), '\0');
  std::size_t key_bytes = 0;
  const int status = sodium_base642bin(writable_bytes(key), key.size(), encoded.data(), encoded.size(),
                                       nullptr, &key_bytes, nullptr, kBase64Variant);
  key.resize(key_bytes);
  // Encoding the key again catches bytes outside ASCII, which libsodium 1.0.18 takes for digits.
  if (status != 0 || to_base64(key) != encoded) {
    return std::unexpected(fmt::format("the part of the secret after {} is not base64", kSecretPrefix));
  }
  if (key_bytes < kMinKeyBytes || key_bytes > kMaxKeyBytes) {
    return std::unexpected(fmt::format("the secret has {} bytes, but must have {} to {}", key_bytes,
                                       kMinKeyBytes, kMaxKeyBytes));
  }
  return SigningSecret(std::move(key));
}

std::string SigningSecret::reveal() const { return std::string(kSecretPrefix) + to_base64(key_); }

std::string SigningSecret::sign(std::string_view id, std::int64_t unix_s, std::string_view body) const {
  const std::string content = fmt::format("{}.{}.{}", id, unix_s, body);
  std::string mac(crypto_auth_hmacsha256_BYTES, '\0');
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, unsigned_bytes(key_), key_.size());
  crypto_auth_hmacsha256_update(&state, unsigned_bytes(content), content.size());
  crypto_auth_hmacsha256_final(&state, writable_bytes(mac));
  return "v1," + to_base64(mac);
}

}  // namespace parley::webhooks
