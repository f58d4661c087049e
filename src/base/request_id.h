// RequestId is a UUIDv7 (RFC 9562, section 5.7) that a client generates before the first attempt of a write.
// Ids compare bytewise, which orders them by time and then by their random bits.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace parley::base {

struct RequestId {
  std::array<std::uint8_t, 16> bytes{};  // Big-endian, in the same order as the text form.
  auto operator<=>(const RequestId&) const = default;

  [[nodiscard]] bool is_none() const { return *this == RequestId{}; }
  // Returns the time in the first 48 bits, in milliseconds since the Unix epoch.
  [[nodiscard]] std::int64_t unix_ms() const;
};

// Builds a UUIDv7, which contains the time and 74 random bits. RFC 9562 divides those bits into two fields.
// The 12-bit field rand_a comes from the first two bytes of `random`, and the 62-bit field rand_b from the
// other eight.
[[nodiscard]] RequestId make_request_id(std::int64_t unix_ms, const std::array<std::uint8_t, 10>& random);

// Parses 8-4-4-4-12 hex digits in upper or lower case. The UUID must have version 7 and the variant bits 10.
// The error describes what is wrong.
[[nodiscard]] std::expected<RequestId, std::string> parse_request_id(std::string_view text);

// Returns the 36-character form, in lower case.
[[nodiscard]] std::string to_string(const RequestId& id);

}  // namespace parley::base
