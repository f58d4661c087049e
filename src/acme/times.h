// Parses the two kinds of time that an ACME server sends: Retry-After headers and RFC 3339 timestamps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace parley::acme {

// Returns the seconds to wait that a Retry-After header asks for, as a number or as an HTTP date. The result
// is 0 for a malformed header, and at most 8 days, which covers a rate limit that applies to one week.
[[nodiscard]] std::int64_t parse_retry_after(const std::string& header, std::int64_t now_unix_s);

// Returns the Unix time of an RFC 3339 timestamp, such as "2026-01-02T03:04:05Z".
[[nodiscard]] std::optional<std::int64_t> parse_timestamp(const std::string& text);

}  // namespace parley::acme
