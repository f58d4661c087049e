// Finds "did you mean" suggestions for mistyped commands, flags and configuration keys.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

namespace parley::base {

// Returns the element of `names` that is most similar to `typed`, or nullopt if no name is similar enough.
[[nodiscard]] std::optional<std::string_view> closest_name(std::string_view typed,
                                                           const std::vector<std::string_view>& names);

}  // namespace parley::base
