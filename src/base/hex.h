// Converts bytes and cluster ids to and from hexadecimal text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace parley::base {

// Returns two lower-case digits for each byte.
[[nodiscard]] std::string to_hex(std::string_view bytes);

// Accepts upper and lower case. Returns nullopt if the length is odd or a character is not a hex digit.
[[nodiscard]] std::optional<std::string> from_hex(std::string_view digits);

// Returns 32 hex digits, or an empty string if the id is not set.
[[nodiscard]] std::string to_string(const ClusterId& id);
[[nodiscard]] std::optional<ClusterId> parse_cluster_id(std::string_view digits);

}  // namespace parley::base
