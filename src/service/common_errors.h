// Common errors of the API, defined once so that their wording is the same wherever they are returned.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/error.h"

namespace parley::service {

// The error for a request that was refused because the node has too much work in progress.
[[nodiscard]] base::Error overloaded();

// The error for an operator-only method that was not called over the admin socket.
[[nodiscard]] base::Error admin_only(std::string_view method);

// The error that ends a stream whose client reads too slowly.
[[nodiscard]] base::Error stream_too_slow();

// Returns a message such as "You received none of these messages: 6, 7". Lists at most the first ten ids.
// `received` only selects the wording: if it is false, the message begins with "You have none".
[[nodiscard]] std::string describe_missing_messages(std::span<const std::uint64_t> message_ids,
                                                    bool received);

}  // namespace parley::service
