// Constructs the errors that several parts of the code return, so that each error is worded in only one
// place.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace parley::chat {

// An unknown account name and a wrong password deliberately produce the same error.
[[nodiscard]] base::Error wrong_name_or_password();
// The token does not belong to this cluster, or its session has ended or expired.
[[nodiscard]] base::Error session_ended();
[[nodiscard]] base::Error account_not_found(std::string_view field = "name");
[[nodiscard]] base::Error recipient_not_found();
[[nodiscard]] base::Error conversation_not_found();
// A request to list messages or files specified both a conversation id and a `peer`, which is the other
// account of a direct conversation.
[[nodiscard]] base::Error both_peer_and_conversation();
// The request id was already used for a request with different content. For CreateAccount, a different
// password also counts.
[[nodiscard]] base::Error request_id_reused();
// The page token is malformed, or was issued for another account, query or cluster.
[[nodiscard]] base::Error bad_page_token();
// This node cannot read its state file. Another node may be able to serve the request.
[[nodiscard]] base::Error state_unreadable(std::string_view reason);

}  // namespace parley::chat
