#include "tls/base64url.h"

#include "base/base64.h"

namespace parley::tls {

std::string base64url(std::string_view bytes) {
  return base::to_base64(bytes, base::Base64Variant::url_unpadded);
}

std::optional<std::string> from_any_base64(std::string_view text) {
  using enum base::Base64Variant;
  for (const auto variant : {url_unpadded, url_padded, standard_unpadded, standard_padded}) {
    if (auto bytes = base::from_base64(text, variant)) {
      return bytes;
    }
  }
  return std::nullopt;
}

}  // namespace parley::tls
