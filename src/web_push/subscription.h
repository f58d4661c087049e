// A Subscription holds what a browser provides so that a server can send it pushes: the URL to which they are
// posted, and the keys with which they are encrypted. Every object is valid and immutable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace parley::web_push {

inline constexpr std::size_t kMaxEndpointBytes = 2'048;
inline constexpr std::size_t kAuthSecretBytes = 16;

// The fields have the names that they have in a browser's PushSubscription.toJSON().
enum class SubscriptionField : std::uint8_t { endpoint, p256dh, auth };

struct SubscriptionError {
  SubscriptionField field = SubscriptionField::endpoint;
  std::string message;  // For people. It names the field, and never quotes a value.
};

class Subscription {
 public:
  // Validates the fields as a browser reports them. The keys may be in base64url or base64, with or without
  // padding, and white space around a field is ignored. This function does not check the IP addresses of the
  // endpoint's host. A host name can resolve to other addresses later, so the outbound layer checks the
  // addresses for every request.
  [[nodiscard]] static std::expected<Subscription, SubscriptionError> parse(std::string_view endpoint,
                                                                            std::string_view p256dh,
                                                                            std::string_view auth);
  // Like parse(), but takes the keys as the raw bytes that public_key() and auth_secret() return.
  [[nodiscard]] static std::expected<Subscription, SubscriptionError> from_bytes(
      std::string_view endpoint, std::string_view public_key, std::string_view auth_secret);

  // The endpoint's path identifies the device and is a secret. Show and log only origin().
  [[nodiscard]] const std::string& endpoint() const { return endpoint_; }
  // Returns the push service's origin, such as "https://push.example.org".
  [[nodiscard]] const std::string& origin() const { return origin_; }
  [[nodiscard]] const std::string& public_key() const { return public_key_; }
  [[nodiscard]] const std::string& auth_secret() const { return auth_secret_; }
  bool operator==(const Subscription&) const = default;

 private:
  Subscription() = default;

  std::string endpoint_;
  std::string origin_;
  std::string public_key_;
  std::string auth_secret_;
};

}  // namespace parley::web_push
