// Validates the fields of a request: lengths, characters and counts (docs/api.md, Limits). Each error names
// the offending `field` and the `limit` that it breaks. No check depends on the state, so a node may refuse a
// request for these reasons before it reaches the log (rule 5).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/request_id.h"
#include "chat/model/glob.h"
#include "chat/model/types.h"

namespace parley::chat {

// Validates an account name, and returns it in lower case.
[[nodiscard]] base::Result<std::string> check_name(std::string_view text, std::string_view field = "name");
[[nodiscard]] base::Result<void> check_password(std::string_view text, std::string_view field = "password");
[[nodiscard]] base::Result<void> check_body(std::string_view text, std::string_view field = "body");
[[nodiscard]] base::Result<base::RequestId> check_request_id(std::string_view text,
                                                             std::string_view field = "request_id");
// Requires between 1 and base::kMaxIdsPerRequest nonzero ids. Returns them in request order, without
// duplicates.
[[nodiscard]] base::Result<std::vector<MessageId>> check_message_ids(std::span<const std::uint64_t> ids,
                                                                     std::string_view field = "message_ids");
[[nodiscard]] base::Result<Glob> check_glob(std::string_view pattern, std::string_view field = "pattern");
// Returns the page size to use. Zero selects the default, a size above the maximum is reduced to the maximum,
// and a negative size is an error.
[[nodiscard]] base::Result<std::int32_t> check_page_size(std::int32_t page_size,
                                                         std::string_view field = "page_size");

[[nodiscard]] bool is_utf8(std::string_view text);

}  // namespace parley::chat
