// Parses the Retry-After header, with which a server asks a client to wait before the next request.
#pragma once

#include <cstdint>
#include <string>

namespace parley::outbound {

// Returns the seconds to wait that a Retry-After header asks for, as a number or as an HTTP date. The result
// is 0 for a malformed header, and at most 8 days, which covers a rate limit that applies to one week.
[[nodiscard]] std::int64_t parse_retry_after(const std::string& header, std::int64_t now_unix_s);

}  // namespace parley::outbound
