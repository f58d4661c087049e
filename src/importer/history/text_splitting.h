// Splits Markdown that is too long for one message. The running time is linear in the size of the text.
// Thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace parley::importer {

// Returns parts of at most base::kMaxBodyBytes each, none of which is blank. A part ends at the end of a line
// or a word, unless that would leave the part less than about half full. A code block that is cut is closed
// in one part and opened again in the next.
[[nodiscard]] std::vector<std::string> split_text(std::string_view markdown);

}  // namespace parley::importer
