// Formats file sizes for people to read.
#pragma once

#include <cstdint>
#include <string>

namespace parley::base {

// Returns text such as "999 B", "1.5 KB" or "25 MB". The units are powers of 1,000, and a number below 100
// has up to one decimal place.
[[nodiscard]] std::string format_size(std::uint64_t size_bytes);

}  // namespace parley::base
