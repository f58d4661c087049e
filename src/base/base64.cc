#include "base/base64.h"

#include <sodium/utils.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace parley::base {
namespace {

int sodium_variant(Base64Variant variant) {
  switch (variant) {
    case Base64Variant::standard_padded:
      return sodium_base64_VARIANT_ORIGINAL;
    case Base64Variant::standard_unpadded:
      return sodium_base64_VARIANT_ORIGINAL_NO_PADDING;
    case Base64Variant::url_padded:
      return sodium_base64_VARIANT_URLSAFE;
    case Base64Variant::url_unpadded:
      return sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  }
  std::unreachable();
}

// Returns the number of bytes written to `buffer`, or nullopt if `text` is invalid or does not fit.
std::optional<std::size_t> decode_base64(std::span<unsigned char> buffer, std::string_view text,
                                         Base64Variant variant) {
  if (text.empty()) {
    return 0;  // An empty view may hold a null pointer, which libsodium does not allow.
  }
  // libsodium 1.0.18 wrongly decodes every non-ASCII byte as the last character of the base64 alphabet.
  if (std::ranges::any_of(text, [](unsigned char byte) { return byte >= 0x80; })) {
    return std::nullopt;
  }
  std::size_t size_bytes = 0;
  const int failed = sodium_base642bin(buffer.data(), buffer.size(), text.data(), text.size(), nullptr,
                                       &size_bytes, nullptr, sodium_variant(variant));
  return failed == 0 ? std::optional(size_bytes) : std::nullopt;
}

}  // namespace

std::string to_base64(std::string_view bytes, Base64Variant variant) {
  std::string text(sodium_base64_encoded_len(bytes.size(), sodium_variant(variant)), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    bytes.size(), sodium_variant(variant));
  text.pop_back();  // The terminating zero.
  return text;
}

std::optional<std::string> from_base64(std::string_view text, Base64Variant variant) {
  std::string bytes(text.size(), '\0');
  const auto size_bytes =
      decode_base64({reinterpret_cast<unsigned char*>(bytes.data()), bytes.size()}, text, variant);
  if (!size_bytes) {
    return std::nullopt;
  }
  bytes.resize(*size_bytes);
  return bytes;
}

bool from_base64_into(std::span<unsigned char> bytes, std::string_view text, Base64Variant variant) {
  return decode_base64(bytes, text, variant) == bytes.size();
}

}  // namespace parley::base
