// The limits for the body of a post to an incoming hook, and for the body of a bot's reply. They are checked
// before the JSON is parsed.
#pragma once

#include <cstddef>

#include "base/limits.h"

namespace parley::webhooks {

inline constexpr std::size_t kMaxPayloadBytes = base::kMaxRequestBytes;
// The maximum nesting depth of JSON objects and arrays. The deepest part of Slack's format, a styled word in
// a list in an attachment, needs 12 levels.
inline constexpr std::size_t kMaxPayloadDepth = 32;
// The maximum total of array elements and object members. It bounds the memory of the parsed JSON.
inline constexpr std::size_t kMaxPayloadValues = 50'000;

}  // namespace parley::webhooks
