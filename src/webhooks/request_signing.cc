#include "webhooks/request_signing.h"

#include <fmt/format.h>
#include <sodium.h>

#include "base/base64.h"
#include "base/ensure.h"
#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"
#include "base/unsigned_bytes.h"

namespace parley::webhooks {
namespace {

constexpr std::string_view kSecretPrefix = "whsec_";
constexpr std::size_t kGeneratedKeyBytes = 32;
constexpr std::size_t kMinKeyBytes = 24;
constexpr std::size_t kMaxKeyBytes = 64;
constexpr auto kBase64Variant = base::Base64Variant::standard_padded;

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
  auto key = base::from_base64(encoded, kBase64Variant);
  if (!key) {
    return std::unexpected(fmt::format("the part of the secret after {} is not base64", kSecretPrefix));
  }
  if (key->size() < kMinKeyBytes || key->size() > kMaxKeyBytes) {
    return std::unexpected(fmt::format("the secret has {} bytes, but must have {} to {}", key->size(),
                                       kMinKeyBytes, kMaxKeyBytes));
  }
  return SigningSecret(*std::move(key));
}

std::string SigningSecret::reveal() const {
  return std::string(kSecretPrefix) + base::to_base64(key_, kBase64Variant);
}

std::string SigningSecret::sign(std::string_view id, std::int64_t unix_s, std::string_view body) const {
  const std::string content = fmt::format("{}.{}.{}", id, unix_s, body);
  std::string mac(crypto_auth_hmacsha256_BYTES, '\0');
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, base::unsigned_bytes(key_), key_.size());
  crypto_auth_hmacsha256_update(&state, base::unsigned_bytes(content), content.size());
  crypto_auth_hmacsha256_final(&state, base::writable_unsigned_bytes(mac));
  return "v1," + base::to_base64(mac, kBase64Variant);
}

}  // namespace parley::webhooks
