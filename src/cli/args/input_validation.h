// Functions that check user input without contacting a node. They reject malformed names, input of the wrong
// size, invalid UTF-8 and blank messages. They let a command fail before it makes a call or shows another
// prompt. The nodes enforce all other rules.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace parley::cli {

[[nodiscard]] base::Result<void> check_name(std::string_view name);
[[nodiscard]] base::Result<void> check_pattern(std::string_view pattern);
// Returns the words joined by spaces. If the only word is "-", reads the body from standard input instead.
[[nodiscard]] base::Result<std::string> body_from_arguments(const std::vector<std::string>& words);
[[nodiscard]] base::Result<void> check_body(std::string_view body);
// Checks that the password is valid UTF-8, not empty and not too long.
[[nodiscard]] base::Result<void> check_password(std::string_view password);
// Like check_password(), but also requires the minimum length, and rejects control and invisible characters,
// which would be hard to type again.
[[nodiscard]] base::Result<void> check_new_password(std::string_view password);

// The longest session token that the CLI accepts. It is several times the length of a real token, and far
// below the size limit of an HTTP header.
inline constexpr std::size_t kMaxTokenBytes = 256;
// True if the token can be sent in an HTTP header. A damaged profile may contain a token that cannot.
[[nodiscard]] bool can_be_sent_as_token(std::string_view token);

}  // namespace parley::cli
