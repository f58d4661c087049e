// Signs the requests of outgoing hooks as Standard Webhooks specifies (https://www.standardwebhooks.com).
// SigningSecret holds the key. Thread-safe.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace parley::webhooks {

class SigningSecret {
 public:
  // Returns a secret of 32 random bytes.
  [[nodiscard]] static SigningSecret generate();
  // Accepts the prefix "whsec_" followed by the base64 of 24 to 64 bytes. The error never quotes `text`.
  [[nodiscard]] static std::expected<SigningSecret, std::string> parse(std::string_view text);

  // Returns the form that parse() and the receivers' libraries accept.
  [[nodiscard]] std::string reveal() const;

  // Returns "v1," and the base64 of the HMAC-SHA256 of "ID.TIMESTAMP.BODY".
  [[nodiscard]] std::string sign(std::string_view id, std::int64_t unix_s, std::string_view body) const;

 private:
  explicit SigningSecret(std::string key) : key_(std::move(key)) {}

  std::string key_;
};

}  // namespace parley::webhooks
