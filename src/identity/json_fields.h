// Reads untrusted JSON without throwing. Private to this layer, and thread-safe.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace parley::identity {

using Json = nlohmann::json;

// Returns nullopt unless the text is a JSON object. Also rejects deeply nested JSON, because copying a value
// is recursive and could overflow the stack.
[[nodiscard]] std::optional<Json> parse_json_object(std::string_view text);

// Returns null if the member is missing, or if `object` is not an object.
[[nodiscard]] const Json& member(const Json& object, std::string_view name);

// Returns an empty string if the member is missing or is not a string.
[[nodiscard]] std::string text_member(const Json& object, std::string_view name);

// Returns whether `value` is this string, or an array that contains this string.
[[nodiscard]] bool includes_text(const Json& value, std::string_view text);

}  // namespace parley::identity
