// Parses the session token in a call's Authorization header. A token identifies a session, and a session
// belongs to an account. May be called on any thread. Internal to src/service.
#pragma once

#include <string>

#include "base/error.h"
#include "chat/model/types.h"
#include "node/api/chat_node.h"

namespace parley::service {

// Returns the session that the token in "Bearer TOKEN" identifies. Checks only the token's format and
// authentication tag, not whether the session still exists.
[[nodiscard]] base::Result<chat::SessionHash> session_from_token(const node::ChatNode& node,
                                                                 const std::string& authorization);

}  // namespace parley::service
