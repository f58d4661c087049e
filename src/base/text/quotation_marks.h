// The quotation marks that can enclose a phrase in a search. The server's parser and the command-line client
// must recognize the same marks.
#pragma once

#include <array>
#include <string_view>

namespace parley::base {

// Includes typographic marks, because phones and word processors often substitute them for plain ones.
inline constexpr auto kQuotationMarks = std::to_array<std::string_view>({"\"", "“", "”", "„", "«", "»"});

}  // namespace parley::base
