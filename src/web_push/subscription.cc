#include "web_push/subscription.h"

#include <fmt/format.h>

#include <utility>

#include "base/net/web_address.h"
#include "base/text/trim_and_split.h"
#include "tls/base64url.h"
#include "tls/ecdh.h"
#include "web_push/url.h"

namespace parley::web_push {
namespace {

// The size limit for the base64 text of a subscription's p256dh key or auth secret. Longer text is rejected
// without being decoded. The p256dh key is the longer of the two, and has at most 88 characters.
constexpr std::size_t kMaxKeyTextBytes = 256;

std::string_view name_of(SubscriptionField field) {
  switch (field) {
    case SubscriptionField::endpoint:
      return "endpoint";
    case SubscriptionField::p256dh:
      return "p256dh key";
    case SubscriptionField::auth:
      return "auth secret";
  }
  std::unreachable();
}

std::unexpected<SubscriptionError> invalid_field(SubscriptionField field, std::string_view problem) {
  return std::unexpected(
      SubscriptionError{field, fmt::format("the subscription's {} {}", name_of(field), problem)});
}

std::expected<std::string, SubscriptionError> decode_key(SubscriptionField field, std::string_view text) {
  if (text.size() > kMaxKeyTextBytes) {
    return invalid_field(field, fmt::format("is longer than {} bytes", kMaxKeyTextBytes));
  }
  auto bytes = tls::from_any_base64(base::trimmed(text));
  if (!bytes) {
    return invalid_field(field, "is not in base64url or base64");
  }
  return *std::move(bytes);
}

}  // namespace

std::expected<Subscription, SubscriptionError> Subscription::parse(std::string_view endpoint,
                                                                   std::string_view p256dh,
                                                                   std::string_view auth) {
  const auto public_key = decode_key(SubscriptionField::p256dh, p256dh);
  if (!public_key) {
    return std::unexpected(public_key.error());
  }
  const auto auth_secret = decode_key(SubscriptionField::auth, auth);
  if (!auth_secret) {
    return std::unexpected(auth_secret.error());
  }
  return from_bytes(base::trimmed(endpoint), *public_key, *auth_secret);
}

std::expected<Subscription, SubscriptionError> Subscription::from_bytes(std::string_view endpoint,
                                                                        std::string_view public_key,
                                                                        std::string_view auth_secret) {
  if (endpoint.size() > kMaxEndpointBytes) {
    return invalid_field(SubscriptionField::endpoint,
                         fmt::format("is longer than {} bytes", kMaxEndpointBytes));
  }
  const auto server = server_of_https_url(endpoint);
  if (!server) {
    return invalid_field(SubscriptionField::endpoint, "cannot be used: " + server.error());
  }
  if (public_key.size() != tls::kP256PublicKeyBytes) {
    return invalid_field(SubscriptionField::p256dh, fmt::format("must have {} bytes, but has {}",
                                                                tls::kP256PublicKeyBytes, public_key.size()));
  }
  if (!tls::is_p256_public_key(public_key)) {
    return invalid_field(SubscriptionField::p256dh, "is not an uncompressed point on the curve P-256");
  }
  if (auth_secret.size() != kAuthSecretBytes) {
    return invalid_field(SubscriptionField::auth,
                         fmt::format("must have {} bytes, but has {}", kAuthSecretBytes, auth_secret.size()));
  }
  Subscription subscription;
  subscription.endpoint_ = endpoint;
  subscription.origin_ = base::origin_of(base::WebScheme::https, *server);
  subscription.public_key_ = public_key;
  subscription.auth_secret_ = auth_secret;
  return subscription;
}

}  // namespace parley::web_push
