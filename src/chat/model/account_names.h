// Account names and @mentions. A name consists of 1 to 32 characters from a-z, 0-9, ".", "_" and "-".
// Upper-case input is converted to lower case (docs/api.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace parley::chat {

// Converts A-Z to a-z, and leaves all other bytes unchanged.
[[nodiscard]] std::string fold_name(std::string_view text);

// Whether `folded`, a result of fold_name(), is a valid account name.
[[nodiscard]] bool is_valid_name(std::string_view folded);

// Returns the first base::kMaxMentions names that follow an "@", in lower case. Ignores an "@" inside
// backticks, and an "@" directly after a name character or a "/", as in an email address or a URL. The state
// machine calls this function, so changing its rules would change the meaning of existing logs.
[[nodiscard]] std::vector<std::string> find_mentions(std::string_view body);

}  // namespace parley::chat
