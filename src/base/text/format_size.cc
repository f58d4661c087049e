#include "base/text/format_size.h"

#include <array>
#include <cmath>

namespace parley::base {

std::string format_size(std::uint64_t size_bytes) {
  constexpr std::array kUnits = {" B", " KB", " MB", " GB", " TB", " PB", " EB"};
  auto size = static_cast<double>(size_bytes);
  std::size_t unit = 0;
  while (size >= 999.5) {
    size /= 1'000;
    ++unit;
  }
  const long tenths = size < 100 ? std::lround(size * 10) : 10 * std::lround(size);
  return std::to_string(tenths / 10) + (tenths % 10 == 0 ? "" : "." + std::to_string(tenths % 10)) +
         kUnits.at(unit);
}

}  // namespace parley::base
