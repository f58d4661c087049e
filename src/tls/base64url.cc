#include "tls/base64url.h"

#include <sodium/utils.h>

#include "tls/openssl.h"

namespace parley::tls {

std::string base64url(std::string_view bytes) {
  constexpr int kVariant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::string text(sodium_base64_encoded_len(bytes.size(), kVariant), '\0');
  sodium_bin2base64(text.data(), text.size(), as_unsigned_bytes(bytes), bytes.size(), kVariant);
  text.pop_back();  // The terminating zero.
  return text;
}

}  // namespace parley::tls
