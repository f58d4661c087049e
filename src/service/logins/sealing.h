// Seals (encrypts and authenticates) login secrets with XChaCha20-Poly1305. A sealed value can be opened only
// for the purpose for which it was sealed. Thread-safe. Internal to src/service.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "service/login_api.h"

namespace parley::service {

// The numbers are part of the sealed values in the state, so they must not change.
enum class SealPurpose : std::uint8_t { totp_secret = 1, client_secret = 2, enrollment = 3, sso_attempt = 4 };

[[nodiscard]] std::string seal(const LoginKey& key, SealPurpose purpose, std::string_view plaintext);
// Returns nullopt if the value was altered, or was sealed with another key or for another purpose.
[[nodiscard]] std::optional<std::string> unseal(const LoginKey& key, SealPurpose purpose,
                                                std::string_view sealed);

// Returns 32 random bytes.
[[nodiscard]] std::string new_login_secret();
[[nodiscard]] std::array<std::uint8_t, 32> sha256_of(std::string_view bytes);

}  // namespace parley::service
