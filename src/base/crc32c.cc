#include "base/crc32c.h"

#include <array>
#include <cstddef>

#include "base/little_endian.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#endif

namespace parley::base {
namespace {

constexpr std::uint32_t kPolynomial = 0x82f6'3b78;  // The Castagnoli polynomial, with its bits reversed.

// Lookup tables for the "slicing by 8" algorithm. tables[k][b] is the contribution to the checksum of byte b
// followed by k zero bytes.
using Tables = std::array<std::array<std::uint32_t, 256>, 8>;

constexpr Tables make_tables() {
  Tables tables{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomial : 0);
    }
    tables[0][byte] = crc;
  }
  for (std::size_t k = 1; k < tables.size(); ++k) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      const std::uint32_t before = tables[k - 1][byte];
      tables[k][byte] = (before >> 8) ^ tables[0][before & 0xff];
    }
  }
  return tables;
}

constexpr Tables kTables = make_tables();

#if defined(__x86_64__)
// A CRC instruction takes three cycles, but the processor can start an independent one in every cycle. A long
// input is therefore cut into stripes of this size. The CRCs of three stripes are computed in parallel, and
// then combined. Three stripes nearly fill a page of 4 KiB.
constexpr std::size_t kStripeBytes = 1360;

// join_stripes() uses these tables to advance a CRC state over kStripeBytes zero bytes in four lookups.
// tables[k][b] is the result for the state whose byte k is b and whose other bytes are zero.
using StripeTables = std::array<std::array<std::uint32_t, 256>, 4>;

// A CRC is linear, so the entry for a byte is the XOR of the entries for its bits.
constexpr StripeTables make_stripe_tables() {
  StripeTables tables{};
  for (std::size_t k = 0; k < tables.size(); ++k) {
    for (std::uint32_t bit = 1; bit < 256; bit *= 2) {
      std::uint32_t state = bit << (8 * k);
      for (std::size_t i = 0; i < kStripeBytes; ++i) {
        state = (state >> 8) ^ kTables[0][state & 0xff];
      }
      for (std::uint32_t lower = 0; lower < bit; ++lower) {
        tables[k][bit | lower] = tables[k][lower] ^ state;
      }
    }
  }
  return tables;
}

constexpr StripeTables kStripeTables = make_stripe_tables();

// Combines the CRC states of two consecutive stripes into the state after both. `second` must have been
// computed from an initial state of zero.
std::uint64_t join_stripes(std::uint64_t first, std::uint64_t second) {
  for (std::size_t k = 0; k < kStripeTables.size(); ++k) {
    second ^= kStripeTables[k][(first >> (8 * k)) & 0xff];
  }
  return second;
}

__attribute__((target("sse4.2"))) std::uint32_t crc32c_sse42(std::string_view bytes, std::uint32_t crc) {
  std::uint64_t state = ~crc;
  while (bytes.size() >= 3 * kStripeBytes) {
    const std::string_view stripes = bytes.substr(0, 3 * kStripeBytes);
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t at = 0; at < kStripeBytes; at += 8) {
      state = _mm_crc32_u64(state, read_le<std::uint64_t>(stripes, at));
      second = _mm_crc32_u64(second, read_le<std::uint64_t>(stripes, kStripeBytes + at));
      third = _mm_crc32_u64(third, read_le<std::uint64_t>(stripes, 2 * kStripeBytes + at));
    }
    state = join_stripes(join_stripes(state, second), third);
    bytes.remove_prefix(stripes.size());
  }
  while (bytes.size() >= 8) {
    state = _mm_crc32_u64(state, read_le<std::uint64_t>(bytes, 0));
    bytes.remove_prefix(8);
  }
  auto narrow = static_cast<std::uint32_t>(state);
  for (const char byte : bytes) {
    narrow = _mm_crc32_u8(narrow, static_cast<unsigned char>(byte));
  }
  return ~narrow;
}
#endif

}  // namespace

std::uint32_t crc32c_portable(std::string_view bytes, std::uint32_t crc) {
  std::uint32_t state = ~crc;
  while (bytes.size() >= 8) {
    const std::uint64_t word = read_le<std::uint64_t>(bytes, 0) ^ state;
    state = 0;
    for (std::size_t i = 0; i < 8; ++i) {
      state ^= kTables[7 - i][(word >> (8 * i)) & 0xff];
    }
    bytes.remove_prefix(8);
  }
  for (const char byte : bytes) {
    state = (state >> 8) ^ kTables[0][(state ^ static_cast<unsigned char>(byte)) & 0xff];
  }
  return ~state;
}

std::uint32_t crc32c(std::string_view bytes, std::uint32_t crc) {
#if defined(__x86_64__)
  static const bool has_instruction = __builtin_cpu_supports("sse4.2") != 0;
  if (has_instruction) {
    return crc32c_sse42(bytes, crc);
  }
#endif
  return crc32c_portable(bytes, crc);
}

}  // namespace parley::base
