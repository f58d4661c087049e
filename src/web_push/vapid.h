// VAPID (RFC 8292) identifies the sender of a push. A browser binds its subscription to the sender's public
// key, and the push service then accepts only requests with a token that the private key has signed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "web_push/contact.h"

namespace parley::web_push {

// The sender's key pair. Replacing it makes all subscriptions useless. Every object is valid and immutable.
class VapidKey {
 public:
  [[nodiscard]] static VapidKey generate();
  [[nodiscard]] static std::expected<VapidKey, std::string> from_pem(std::string private_key_pem);

  [[nodiscard]] const std::string& private_key_pem() const { return private_key_pem_; }
  // Returns the key in base64url, as PushManager.subscribe() takes it in `applicationServerKey`.
  [[nodiscard]] const std::string& public_key() const { return public_key_; }

 private:
  VapidKey() = default;

  std::string private_key_pem_;
  std::string public_key_;
};

// RFC 8292 allows a lifetime of 24 hours, and Apple asks senders to renew a token at most hourly. With the
// two constants below, a token stays valid even if this node's clock and the push service's clock differ by
// up to 6 hours.
inline constexpr std::int64_t kTokenLifetime_s = 12 * 3'600;
inline constexpr std::int64_t kTokenRenewal_s = 6 * 3'600;
// VapidSigner caches one token for each origin of a push service. The origins come from the subscriptions
// that users submit, so the cache needs a limit. This limit is ample, because browsers use only a few push
// services.
inline constexpr std::size_t kMaxCachedTokens = 256;

// Signs tokens, and reuses each for pushes to the same push service for up to kTokenRenewal_s. Thread-safe.
class VapidSigner {
 public:
  VapidSigner(VapidKey key, Contact contact) : key_(std::move(key)), contact_(std::move(contact)) {}

  // Returns the value of the Authorization header for a push to `origin`, which is a Subscription's origin().
  [[nodiscard]] std::string authorization(const std::string& origin, std::int64_t now_unix_s);

 private:
  struct CachedToken {
    std::string token;
    std::int64_t signed_unix_s = 0;
    std::uint64_t last_use = 0;  // The value of `use_count_` when this token was last used.
  };

  [[nodiscard]] std::string sign_token(const std::string& origin, std::int64_t now_unix_s) const;
  void evict_least_recently_used();

  const VapidKey key_;
  const Contact contact_;
  std::mutex mutex_;  // Guards the members below.
  std::map<std::string, CachedToken> tokens_by_origin_;
  std::uint64_t use_count_ = 0;
};

}  // namespace parley::web_push
