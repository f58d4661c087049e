// Checks the URLs that occur in Web Push. Any thread may call this function.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "base/net/address.h"

namespace parley::web_push {

// Returns the host and port of an https:// URL that is written in ASCII, as browsers write URLs. The error
// never quotes the URL, whose path may be a secret.
[[nodiscard]] std::expected<base::Address, std::string> server_of_https_url(std::string_view url);

}  // namespace parley::web_push
