// Formats a count together with its noun, for people to read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace parley::base {

// Returns text such as "1 file chunk" or "3 file chunks". `noun` is the singular, and must form its plural by
// adding an "s".
[[nodiscard]] std::string count_with_noun(std::uint64_t count, std::string_view noun);

}  // namespace parley::base
