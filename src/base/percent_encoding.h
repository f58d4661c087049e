// Any bytes in a URL or a header. Owned by: nobody. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace parley::base {

// As one part of a path, and as RFC 8187 wants it.
[[nodiscard]] std::string percent_encoded(std::string_view bytes);

}  // namespace parley::base
