// Session tokens (docs/api.md, Tokens). A token consists of 256 random bits and an 8-byte authentication tag,
// encoded as base64url without padding. The tag's key is derived from the replicated state, so any node can
// reject a forged token without a database lookup or a call to the leader.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chat/model/types.h"

namespace parley::chat {

struct TokenKey {
  std::array<std::uint8_t, 32> bytes{};
};

[[nodiscard]] TokenKey derive_token_key(std::string_view state_seed);

struct NewToken {
  std::string text;  // Sent to the client once, and never stored.
  SessionHash hash;
};
// Makes a session token from `random`, which must come from the operating system's secure random number
// generator.
[[nodiscard]] NewToken make_token(const TokenKey& key, const std::array<std::uint8_t, 32>& random);

// Returns the token's session hash, or nullopt if `text` is not a token of this cluster. The token's
// authentication tag is compared in constant time, so that the timing does not reveal the correct tag.
[[nodiscard]] std::optional<SessionHash> check_token(const TokenKey& key, std::string_view text);

}  // namespace parley::chat
