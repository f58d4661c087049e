#include "identity/totp.h"

#include <fmt/format.h>
#include <liboath/oath.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

#include "base/ensure.h"
#include "base/text/percent_encoding.h"
#include "identity/typed_code.h"
#include "tls/openssl.h"

namespace parley::identity {
namespace {

constexpr std::size_t kTotpSecretBytes = 20;
constexpr unsigned kTotpDigits = 6;
constexpr std::int64_t kTotpStepMs = 30'000;

void initialize_liboath() {
  static const int kStatus = oath_init();
  base::ensure(kStatus == OATH_OK, "liboath must initialize");
}

bool is_code_of_step(std::string_view secret, std::string_view code, std::uint64_t step) {
  std::array<char, kTotpDigits + 1> expected{};
  return code.size() == kTotpDigits &&
         oath_hotp_generate(secret.data(), secret.size(), step, kTotpDigits, /*add_checksum=*/false,
                            OATH_HOTP_DYNAMIC_TRUNCATION, expected.data()) == OATH_OK &&
         CRYPTO_memcmp(expected.data(), code.data(), code.size()) == 0;
}

// Encodes the issuer or the account name for the label of an otpauth:// URI. Colons become spaces, because
// apps split the label at its first colon, even if the colon is percent-encoded.
std::string encode_label_part(std::string_view text) {
  std::string part(text);
  std::ranges::replace(part, ':', ' ');
  return base::percent_encode(part);
}

}  // namespace

std::string new_totp_secret() { return tls::random_bytes(kTotpSecretBytes); }

std::string totp_secret_text(std::string_view secret) {
  initialize_liboath();
  char* encoded = nullptr;
  std::size_t size_bytes = 0;
  const int status = oath_base32_encode(secret.data(), secret.size(), &encoded, &size_bytes);
  base::ensure(status == OATH_OK, "base32 encoding must succeed");
  const std::unique_ptr<char, decltype(&std::free)> owner(encoded, &std::free);
  std::string text(encoded, size_bytes);
  std::erase(text, '=');
  return text;
}

std::string totp_uri(std::string_view secret, std::string_view issuer, std::string_view account) {
  return fmt::format("otpauth://totp/{0}:{1}?secret={2}&issuer={0}", encode_label_part(issuer),
                     encode_label_part(account), totp_secret_text(secret));
}

std::optional<std::uint64_t> match_totp(std::string_view secret, std::string_view typed_code,
                                        std::int64_t unix_ms) {
  // Reject an empty secret, because anyone can compute its codes.
  if (secret.empty()) {
    return std::nullopt;
  }
  initialize_liboath();
  const std::string code = normalize_typed_code(typed_code);
  const std::int64_t current = unix_ms / kTotpStepMs;
  // Try the latest step first, because two steps can have the same code. The caller accepts a code only if
  // its step is later than the last accepted step. If this function returned the earlier of the two steps,
  // the same code could be accepted again for the later step.
  for (const std::int64_t step : {current + 1, current, current - 1}) {
    if (step >= 0 && is_code_of_step(secret, code, static_cast<std::uint64_t>(step))) {
      return step;
    }
  }
  return std::nullopt;
}

}  // namespace parley::identity
