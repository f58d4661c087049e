#include "base/request_id.h"

#include <cstddef>
#include <optional>

namespace parley::base {
namespace {

constexpr std::size_t kTextChars = 36;
// For each of the id's 16 bytes, the offset of its two hexadecimal digits in the UUID's text.
constexpr std::array<std::uint8_t, 16> kTextOffsets = {0,  2,  4,  6,  9,  11, 14, 16,
                                                       19, 21, 24, 26, 28, 30, 32, 34};

constexpr bool is_dash_offset(std::size_t at) { return at == 8 || at == 13 || at == 18 || at == 23; }

// The value of each character as a hexadecimal digit, or -1. A table is faster than range checks, whose
// branches the processor would often mispredict, because the digits of a request id are random.
constexpr auto kHexValues = [] {
  std::array<int, 256> values{};
  values.fill(-1);
  for (std::size_t value = 0; value < 16; ++value) {
    for (const std::string_view digits : {"0123456789abcdef", "0123456789ABCDEF"}) {
      values[static_cast<unsigned char>(digits[value])] = static_cast<int>(value);
    }
  }
  return values;
}();

std::optional<std::uint8_t> hex_byte(char first, char second) {
  const int high = kHexValues[static_cast<unsigned char>(first)];
  const int low = kHexValues[static_cast<unsigned char>(second)];
  return high < 0 || low < 0 ? std::nullopt : std::optional(static_cast<std::uint8_t>(high * 16 + low));
}

}  // namespace

std::int64_t RequestId::unix_ms() const {
  std::int64_t ms = 0;
  for (std::size_t i = 0; i < 6; ++i) {
    ms = (ms << 8) | bytes[i];
  }
  return ms;
}

RequestId make_request_id(std::int64_t unix_ms, const std::array<std::uint8_t, 10>& random) {
  RequestId id;
  for (std::size_t i = 0; i < 6; ++i) {
    id.bytes[i] = static_cast<std::uint8_t>((unix_ms >> (8 * (5 - i))) & 0xff);
  }
  for (std::size_t i = 0; i < random.size(); ++i) {
    id.bytes[6 + i] = random[i];
  }
  id.bytes[6] = static_cast<std::uint8_t>((id.bytes[6] & 0x0f) | 0x70);
  id.bytes[8] = static_cast<std::uint8_t>((id.bytes[8] & 0x3f) | 0x80);
  return id;
}

std::expected<RequestId, std::string> parse_request_id(std::string_view text) {
  if (text.size() != kTextChars) {
    return std::unexpected("request_id must be a UUIDv7 of 36 characters, not " +
                           std::to_string(text.size()));
  }
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (is_dash_offset(i) != (text[i] == '-')) {
      return std::unexpected("request_id must be a UUIDv7 with its digits grouped 8-4-4-4-12");
    }
  }
  RequestId id;
  for (std::size_t i = 0; i < id.bytes.size(); ++i) {
    const auto byte = hex_byte(text[kTextOffsets[i]], text[kTextOffsets[i] + 1U]);
    if (!byte) {
      return std::unexpected("request_id must be a UUIDv7 in hexadecimal digits");
    }
    id.bytes[i] = *byte;
  }
  if ((id.bytes[6] >> 4) != 7 || (id.bytes[8] >> 6) != 2) {
    return std::unexpected("request_id must be a version 7 UUID (RFC 9562)");
  }
  return id;
}

std::string to_string(const RequestId& id) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string text(kTextChars, '-');
  for (std::size_t i = 0; i < id.bytes.size(); ++i) {
    text[kTextOffsets[i]] = kHex[id.bytes[i] >> 4U];
    text[kTextOffsets[i] + 1U] = kHex[id.bytes[i] & 0x0fU];
  }
  return text;
}

}  // namespace parley::base
