#include "tls/base64url.h"

#include <sodium/utils.h>

#include <algorithm>

#include "tls/openssl.h"

namespace parley::tls {

std::string base64url(std::string_view bytes) {
  constexpr int kVariant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::string text(sodium_base64_encoded_len(bytes.size(), kVariant), '\0');
  sodium_bin2base64(text.data(), text.size(), as_unsigned_bytes(bytes), bytes.size(), kVariant);
  text.pop_back();  // The terminating zero.
  return text;
}

std::optional<std::string> from_any_base64(std::string_view text) {
  // Some releases of libsodium mistake bytes outside ASCII for digits.
  if (std::ranges::any_of(text, [](unsigned char byte) { return byte >= 0x80; })) {
    return std::nullopt;
  }
  std::string bytes(text.size(), '\0');
  for (const int variant : {sodium_base64_VARIANT_URLSAFE_NO_PADDING, sodium_base64_VARIANT_URLSAFE,
                            sodium_base64_VARIANT_ORIGINAL_NO_PADDING, sodium_base64_VARIANT_ORIGINAL}) {
    std::size_t size_bytes = 0;
    if (text.empty() ||
        sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                          text.size(), nullptr, &size_bytes, nullptr, variant) == 0) {
      bytes.resize(size_bytes);
      return bytes;
    }
  }
  return std::nullopt;
}

}  // namespace parley::tls
