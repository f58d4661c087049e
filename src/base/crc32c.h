// CRC-32C (Castagnoli), as used by iSCSI and ext4, is the checksum of on-disk formats such as the log. It
// detects accidental corruption, but not deliberate tampering.
#pragma once

#include <cstdint>
#include <string_view>

namespace parley::base {

// Returns the checksum of `bytes`. To checksum data in parts, pass the checksum of the earlier parts as
// `crc`.
[[nodiscard]] std::uint32_t crc32c(std::string_view bytes, std::uint32_t crc = 0);

// Computes the same checksum as crc32c() without the processor's CRC instruction. It is the fallback on
// processors without SSE 4.2, and tests compare the two implementations.
[[nodiscard]] std::uint32_t crc32c_portable(std::string_view bytes, std::uint32_t crc = 0);

}  // namespace parley::base
