#include "web_push/vapid.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "base/ensure.h"
#include "tls/base64url.h"
#include "tls/ecdh.h"
#include "tls/p256_keys.h"

namespace parley::web_push {

VapidKey VapidKey::generate() {
  auto key = from_pem(tls::generate_p256_key());
  base::ensure(key.has_value(), "a generated key is valid");
  return *std::move(key);
}

std::expected<VapidKey, std::string> VapidKey::from_pem(std::string private_key_pem) {
  const auto point = tls::public_point_of(private_key_pem);
  if (!point) {
    return std::unexpected(point.error());
  }
  const std::string public_key = tls::kUncompressedPointPrefix + point->x + point->y;
  if (!tls::is_p256_public_key(public_key)) {
    return std::unexpected("the key is for another curve than P-256");
  }
  VapidKey key;
  key.private_key_pem_ = std::move(private_key_pem);
  key.public_key_ = tls::base64url(public_key);
  return key;
}

std::string VapidSigner::authorization(const std::string& origin, std::int64_t now_unix_s) {
  const std::scoped_lock lock(mutex_);
  if (tokens_by_origin_.size() >= kMaxCachedTokens && !tokens_by_origin_.contains(origin)) {
    evict_least_recently_used();
  }
  CachedToken& cached = tokens_by_origin_[origin];
  // Because of std::abs(), the token is also renewed if the clock has been set far back. After such a change
  // of the clock, the old token's expiry may lie further in the future than the push service allows.
  if (cached.token.empty() || std::abs(now_unix_s - cached.signed_unix_s) >= kTokenRenewal_s) {
    cached = {.token = sign_token(origin, now_unix_s), .signed_unix_s = now_unix_s};
  }
  cached.last_use = ++use_count_;
  return fmt::format("vapid t={}, k={}", cached.token, key_.public_key());
}

std::string VapidSigner::sign_token(const std::string& origin, std::int64_t now_unix_s) const {
  const nlohmann::json claims = {
      {"aud", origin}, {"exp", now_unix_s + kTokenLifetime_s}, {"sub", contact_.uri()}};
  const std::string signed_part =
      tls::base64url(R"({"typ":"JWT","alg":"ES256"})") + "." + tls::base64url(claims.dump());
  const auto signature = tls::sign_es256(key_.private_key_pem(), signed_part);
  base::ensure(signature.has_value(), "a VapidKey can sign");
  return signed_part + "." + tls::base64url(*signature);
}

void VapidSigner::evict_least_recently_used() {
  tokens_by_origin_.erase(std::ranges::min_element(tokens_by_origin_, {},
                                                   [](const auto& entry) { return entry.second.last_use; }));
}

}  // namespace parley::web_push
