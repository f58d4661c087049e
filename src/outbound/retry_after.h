// Parses the Retry-After header, with which a server asks a client to wait before the next request.
#pragma once

#include <cstdint>
#include <string>

namespace parley::outbound {

// Parses a Retry-After header, which holds a number or an HTTP date, and returns the seconds to wait. The
// result is 0 for a malformed header. It is at most 8 days, which covers a weekly rate limit.
[[nodiscard]] std::int64_t parse_retry_after(const std::string& header, std::int64_t now_unix_s);

}  // namespace parley::outbound
