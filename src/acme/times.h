// Parses the timestamps that an ACME server sends.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace parley::acme {

// Returns the Unix time of an RFC 3339 timestamp, such as "2026-01-02T03:04:05Z".
[[nodiscard]] std::optional<std::int64_t> parse_timestamp(const std::string& text);

}  // namespace parley::acme
