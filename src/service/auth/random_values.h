// Generates the request ids and the secret codes that the service and the gateway need. The random bits come
// from the operating system. Any thread may call these functions.
#pragma once

#include <string>
#include <string_view>

#include "base/request_id.h"
#include "node/api/chat_node.h"

namespace parley::service {

[[nodiscard]] base::RequestId new_request_id(const node::ChatNode& node);

// Returns 32 lower-case hexadecimal digits, for use as a link's code or an incoming hook's token. The state
// stores only chat::hash_link_code() of the result.
[[nodiscard]] std::string new_secret_code();

// Returns true if `text` has the form of a secret code. Like chat::hash_link_code(), this ignores case and
// surrounding white space.
[[nodiscard]] bool is_secret_code(std::string_view text);

}  // namespace parley::service
