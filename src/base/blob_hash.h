// The types with which the state machine and the blob store refer to blobs.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <vector>

namespace parley::base {

// The BLAKE2b-256 hash of a blob's bytes.
struct BlobHash {
  std::array<std::uint8_t, 32> bytes{};
  auto operator<=>(const BlobHash&) const = default;
};

// Blobs are divided into buckets by the first byte of their hash.
inline constexpr unsigned kBucketCount = 256;

// A blob that belongs to a file in the state.
struct ReferencedBlob {
  BlobHash hash;
  std::uint32_t size_bytes = 0;
  // True once a majority of the voters, or the file store, has the blob. False while it is being uploaded.
  // The list that the scrubber receives is an exception. There the flag is also false for a blob that belongs
  // only in the file store, so that the scrubber does not fetch that blob to this node's disk.
  bool is_stored = false;
};

// All blobs that the state refers to in a range of consecutive buckets, sorted by hash.
struct ReferencedBlobs {
  std::vector<ReferencedBlob> blobs;
  unsigned next_bucket = 0;  // The first bucket after the range.
};

}  // namespace parley::base
