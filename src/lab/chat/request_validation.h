// The limits on the fields of a request. The chat refuses an invalid request with Refusal::invalid_argument.
#pragma once

#include <cstddef>

#include "lab/chat/requests.h"

namespace parley::lab {

inline constexpr std::size_t kMaxUserNameLength = 32;  // Allowed: ASCII letters, digits, '_', '-' and '.'.
inline constexpr std::size_t kMaxPassword_bytes = 128;
inline constexpr std::size_t kMaxText_bytes = 2000;
inline constexpr std::size_t kMaxGlob_bytes = 64;
inline constexpr std::size_t kMaxMessageId_bytes = 64;

// These return false if a field is empty, exceeds its limit, is not UTF-8 or contains a null character,
// or if a user name contains a character that is not allowed.
[[nodiscard]] bool is_valid(const Request& request);
[[nodiscard]] bool is_valid(const MessageId& id);

}  // namespace parley::lab
