#include "base/text/percent_encoding.h"

#include "base/text/ascii.h"

namespace parley::base {

std::string percent_encode(std::string_view bytes) {
  constexpr std::string_view kUpperDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (is_ascii_alphanumeric(c) || c == '.' || c == '-' || c == '_') {
      encoded += c;
    } else {
      encoded += {'%', kUpperDigits[byte >> 4U], kUpperDigits[byte & 0xfU]};
    }
  }
  return encoded;
}

}  // namespace parley::base
