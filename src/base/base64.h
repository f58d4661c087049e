// Converts bytes to and from base64 (RFC 4648). Decoding accepts only the text that encoding produces, so a
// token has exactly one spelling. Decoding valid text takes the same time whatever its contents, so the text
// may be a secret. Any thread may call these functions, which are in the library parley_base64.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace parley::base {

// The standard alphabet ends with "+" and "/", and the alphabet for URLs with "-" and "_".
enum class Base64Variant : std::uint8_t { standard_padded, standard_unpadded, url_padded, url_unpadded };

[[nodiscard]] std::string to_base64(std::string_view bytes, Base64Variant variant);

[[nodiscard]] std::optional<std::string> from_base64(std::string_view text, Base64Variant variant);

// Decodes `text` into `bytes` without allocating. Returns false unless `text` is valid and fills `bytes`
// exactly.
[[nodiscard]] bool from_base64_into(std::span<unsigned char> bytes, std::string_view text,
                                    Base64Variant variant);

}  // namespace parley::base
