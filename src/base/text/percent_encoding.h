// Percent-encodes arbitrary bytes for use in a URL or an HTTP header.
#pragma once

#include <string>
#include <string_view>

namespace parley::base {

// The result is valid both as one segment of a URL path and as a header parameter value (RFC 8187).
[[nodiscard]] std::string percent_encode(std::string_view bytes);

}  // namespace parley::base
