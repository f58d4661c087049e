// How the state names what the store of blobs keeps. Owned by: nobody, values. Any thread.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <vector>

namespace parley::base {

// BLAKE2b-256 of the bytes.
struct BlobHash {
  std::array<std::uint8_t, 32> bytes{};
  auto operator<=>(const BlobHash&) const = default;
};

// Blobs lie on shelves, by the first byte of their hash.
inline constexpr unsigned kShelves = 256;

struct NamedBlob {
  BlobHash hash;
  std::uint32_t size_bytes = 0;
  bool is_stored = false;  // on a majority; otherwise it is on its way there
};

// All that a state names on some shelves in a row, in order of hash.
struct NamedBlobs {
  std::vector<NamedBlob> blobs;
  unsigned next_shelf = 0;
};

}  // namespace parley::base
