// The types of files. Private to service. Owned by: nobody. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace parley::service {

// "image/png": what the sender says, in lower case and without parameters; where that is no type, by the
// name's ending.
[[nodiscard]] std::string media_type_of(std::string_view said, std::string_view name);

}  // namespace parley::service
