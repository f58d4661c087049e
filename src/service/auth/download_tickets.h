// Creates and checks download links. A browser sends no Authorization header when it opens a link, so the
// link carries a ticket instead. The ticket is the caller's token, encrypted and valid for one file and one
// hour. It stops working when the session ends. Nodes store only hashes of tokens, so the data on a node's
// disk is not enough to forge a ticket.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chat/model/session_token.h"

namespace parley::service {

// Returns a relative URL of the form "files/ID/NAME?ticket=…".
[[nodiscard]] std::string make_download_path(const chat::File& file, const std::string& authorization,
                                             const chat::TokenKey& key, std::int64_t now_unix_ms);
// Returns the Authorization header value in the ticket. Returns nullopt if the ticket is malformed, has
// expired or was issued for another file.
[[nodiscard]] std::optional<std::string> decrypt_ticket(std::string_view ticket, chat::FileId file,
                                                        const chat::TokenKey& key, std::int64_t now_unix_ms);

}  // namespace parley::service
