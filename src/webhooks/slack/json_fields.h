// Lenient access to the members of the JSON objects in a webhook's payload. Some senders write null instead
// of leaving a member out, or write a number where a string or a boolean is expected. These functions
// therefore never fail: a member that is missing or cannot be converted counts as empty.
#pragma once

#include <nlohmann/json.hpp>

#include <span>
#include <string>

namespace parley::webhooks {

using Json = nlohmann::json;

// Returns null if `object` is not an object, or lacks the member.
[[nodiscard]] const Json& member(const Json& object, const char* name);

// Returns a string, number or boolean as text.
[[nodiscard]] std::string text_member(const Json& object, const char* name);

// Returns true for true, 1, "true" and "1". Returns `if_absent` if text_member() gives an empty string, and
// false for any other value.
[[nodiscard]] bool flag_member(const Json& object, const char* name, bool if_absent = false);

[[nodiscard]] std::span<const Json> list_member(const Json& object, const char* name);

}  // namespace parley::webhooks
