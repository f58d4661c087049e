#include "service/auth/random_values.h"

#include <sodium.h>

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/hex.h"
#include "base/text/trim_and_split.h"

namespace parley::service {
namespace {

constexpr std::size_t kSecretCodeBytes = 16;

}  // namespace

base::RequestId new_request_id(const node::ChatNode& node) {
  std::array<std::uint8_t, 10> random{};
  randombytes_buf(random.data(), random.size());
  return base::make_request_id(node.server_time_unix_ms(), random);
}

std::string new_secret_code() {
  std::string secret(kSecretCodeBytes, '\0');
  randombytes_buf(secret.data(), secret.size());
  return base::to_hex(secret);
}

bool is_secret_code(std::string_view text) {
  const std::string_view digits = base::trimmed(text);
  return digits.size() == 2 * kSecretCodeBytes && base::from_hex(digits).has_value();
}

}  // namespace parley::service
