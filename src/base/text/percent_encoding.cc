#include "base/text/percent_encoding.h"

#include <cctype>

namespace parley::base {

std::string percent_encode(std::string_view bytes) {
  constexpr std::string_view kUpperDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x80 && (std::isalnum(byte) != 0 || c == '.' || c == '-' || c == '_')) {
      encoded += c;
    } else {
      encoded += {'%', kUpperDigits[byte >> 4U], kUpperDigits[byte & 0xfU]};
    }
  }
  return encoded;
}

}  // namespace parley::base
