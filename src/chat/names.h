// Names of accounts: 1 to 32 of a-z 0-9 . _ -, upper case folded (docs/api.md). Owned by: nobody.
// Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace parley::chat {

// A-Z to a-z, everything else as it is.
[[nodiscard]] std::string fold_name(std::string_view text);

// Whether an already folded text is a name.
[[nodiscard]] bool is_name(std::string_view folded);

// The first names after an @, folded: not in an address, a link or `code`. Part of what a log means.
[[nodiscard]] std::vector<std::string> mentions_in(std::string_view body);

}  // namespace parley::chat
