// Page tokens, with which a client requests the next page of a list. Private to src/chat.
//
// A token consists of a cursor and a keyed hash. The cursor says where the next page starts. The hash covers
// the cursor, the cluster id and a scope that the caller chooses, so a token is valid only for the same scope
// in the same cluster. The scope usually names the query. Tokens are encoded as base64url without padding.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "chat/model/session_token.h"

namespace parley::chat {

struct PageScope {
  TokenKey key;
  base::ClusterId cluster_id;
  std::string query;  // Identifies the list, e.g. by its kind, caller and filters, but not the page.
};

[[nodiscard]] std::string make_page_token(const PageScope& scope, std::string_view cursor);
// Returns the token's cursor, or nullopt if the token is malformed or was made for another scope.
[[nodiscard]] std::optional<std::string> decode_page_token(const PageScope& scope, std::string_view token);

// Variants of the two functions above for a cursor that is an id. An empty token decodes to id 0.
[[nodiscard]] std::string make_id_page_token(const PageScope& scope, std::uint64_t id);
[[nodiscard]] std::optional<std::uint64_t> decode_id_page_token(const PageScope& scope,
                                                                std::string_view token);

}  // namespace parley::chat
