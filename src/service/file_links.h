// Links to files, for browsers, which send no token when they open one. A link's ticket is the caller's
// token, sealed for one file and an hour: it ends with the session, and nothing on a node's disk is enough to
// make one. Owned by: nobody. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chat/token.h"

namespace parley::service {

// "files/ID/NAME?ticket=…"
[[nodiscard]] std::string link_to(const chat::File& file, const std::string& authorization,
                                  const chat::TokenKey& key, std::int64_t now_unix_ms);
// The authorization. Nothing: expired, of another file, or no ticket at all.
[[nodiscard]] std::optional<std::string> open_ticket(std::string_view ticket, chat::FileId file,
                                                     const chat::TokenKey& key, std::int64_t now_unix_ms);

}  // namespace parley::service
