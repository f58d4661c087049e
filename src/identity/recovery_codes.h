// Recovery codes, which replace a lost second factor for one login each. Thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace parley::identity {

inline constexpr std::size_t kRecoveryCodeCount = 10;
inline constexpr std::size_t kRecoverySeedBytes = 32;

// Returns codes of 120 bits each, such as "7k2m-x9qd-40hv-tc5e-b8wn-r3fz". The same seed gives the same
// codes. The seed must be secret, and must have `kRecoverySeedBytes` bytes.
[[nodiscard]] std::vector<std::string> derive_recovery_codes(std::string_view seed);

// Returns the 32-byte hash under which a code is stored, or nothing if the text cannot be a recovery code.
// Ignores case, spaces and dashes. The hash needs no salt, because the codes are too long to guess.
[[nodiscard]] std::optional<std::string> recovery_code_hash(std::string_view typed);

}  // namespace parley::identity
