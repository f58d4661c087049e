// Trims text and splits comma-separated lists that people have typed, such as "A, B".
#pragma once

#include <string_view>
#include <vector>

namespace parley::base {

// Removes leading and trailing ASCII whitespace. Also removes no-break spaces (U+00A0) at both ends, because
// they are common in text that was copied from a web page.
[[nodiscard]] std::string_view trimmed(std::string_view text);

// Splits `text` at commas and trims each item. Empty items are skipped, so the result is empty if `text`
// contains only whitespace and commas.
[[nodiscard]] std::vector<std::string_view> split_list(std::string_view text);

}  // namespace parley::base
