// Time-based one-time passwords (RFC 6238), with the parameters that every authenticator app supports:
// HMAC-SHA-1, six digits and 30-second steps. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace parley::identity {

// Returns 20 random bytes.
[[nodiscard]] std::string new_totp_secret();

// Returns the secret in base32 without padding, which people can type into an authenticator app.
[[nodiscard]] std::string totp_secret_text(std::string_view secret);

// Returns the otpauth:// URI for a QR code. The app shows `issuer` and `account` beside its codes.
[[nodiscard]] std::string totp_uri(std::string_view secret, std::string_view issuer,
                                   std::string_view account);

// Compares `typed_code` with the codes of the previous, current and next 30-second step. Returns the number
// of the matching step, counted from 1970, or nullopt. Ignores spaces and dashes, and accepts full-width
// digits. To accept each code only once, the caller must require a later step than the last one that it
// accepted.
[[nodiscard]] std::optional<std::uint64_t> match_totp(std::string_view secret, std::string_view typed_code,
                                                      std::int64_t unix_ms);

}  // namespace parley::identity
