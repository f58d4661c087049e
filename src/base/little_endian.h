// Reads and writes fixed-width integers as little-endian bytes, for Parley's own binary formats such as log
// records, timestamps and keys.
#pragma once

#include <bit>
#include <concepts>
#include <cstring>
#include <string>
#include <string_view>

namespace parley::base {

static_assert(std::endian::native == std::endian::little,
              "the disk and wire formats assume a little-endian machine");

template <std::unsigned_integral T>
void append_le(std::string& out, T value) {
  char raw[sizeof(T)];
  std::memcpy(raw, &value, sizeof(T));
  out.append(raw, sizeof(T));
}

// Reads an integer at offset `at`. The caller must have checked that `bytes` holds sizeof(T) bytes there.
template <std::unsigned_integral T>
[[nodiscard]] T read_le(std::string_view bytes, std::size_t at) {
  T value{};
  std::memcpy(&value, bytes.data() + at, sizeof(T));
  return value;
}

}  // namespace parley::base
