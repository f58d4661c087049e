// Sizes of files, as people read them. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace parley::base {

// "999 B", "1.5 KB", "25 MB": in thousands, with one decimal below 100.
[[nodiscard]] std::string size_words(std::uint64_t size_bytes);

}  // namespace parley::base
