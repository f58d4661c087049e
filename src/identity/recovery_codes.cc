#include "identity/recovery_codes.h"

#include <algorithm>

#include "base/ensure.h"
#include "identity/typed_code.h"
#include "tls/openssl.h"
#include "tls/symmetric_crypto.h"

namespace parley::identity {
namespace {

// Crockford's base32 alphabet omits the letters that look like 0 and 1.
constexpr std::string_view kRecoveryAlphabet = "0123456789abcdefghjkmnpqrstvwxyz";
constexpr std::size_t kRecoveryCodeLength = 24;
constexpr std::size_t kRecoveryGroupLength = 4;

std::string format_recovery_code(std::string_view random) {
  std::string code;
  for (std::size_t i = 0; i < random.size(); ++i) {
    if (i > 0 && i % kRecoveryGroupLength == 0) {
      code += '-';
    }
    code += kRecoveryAlphabet[static_cast<unsigned char>(random[i]) % kRecoveryAlphabet.size()];
  }
  return code;
}

}  // namespace

std::vector<std::string> derive_recovery_codes(std::string_view seed) {
  base::ensure(seed.size() == kRecoverySeedBytes, "the seed of recovery codes must have 32 bytes");
  std::vector<std::string> codes;
  for (std::size_t i = 0; i < kRecoveryCodeCount; ++i) {
    codes.push_back(format_recovery_code(
        tls::hkdf_sha256(seed, "parley recovery codes", std::to_string(i), kRecoveryCodeLength)));
  }
  return codes;
}

std::optional<std::string> recovery_code_hash(std::string_view typed) {
  std::string code = normalize_typed_code(typed);
  std::ranges::replace(code, 'o', '0');
  std::ranges::replace(code, 'i', '1');
  std::ranges::replace(code, 'l', '1');
  if (code.size() != kRecoveryCodeLength || code.find_first_not_of(kRecoveryAlphabet) != std::string::npos) {
    return std::nullopt;
  }
  return tls::sha256(code);
}

}  // namespace parley::identity
