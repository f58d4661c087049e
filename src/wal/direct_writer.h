// Private to wal: writes past the kernel's page cache that are on stable storage when they return: one call
// and one order to the disk instead of a write and a sync. Whole blocks go out, so the beginning of the first
// is kept from the write before, or read. Owned by: the file; one thread at a time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/descriptor.h"

namespace parley::wal {

class DirectWriter {
 public:
  // Nothing: this file system, or this kernel, has no such writes.
  [[nodiscard]] static std::optional<DirectWriter> open(const base::Descriptor& file);

  // An errno, or 0. What follows in the last block becomes zeros. EINVAL of the first write: the file system
  // promised more than it has, and nothing was written.
  [[nodiscard]] int write(const base::Descriptor& file, std::uint64_t offset_bytes, std::string_view bytes);
  // Somebody else has written.
  void forget() { kept_at_.reset(); }

 private:
  static constexpr std::size_t kBlockBytes = 4096;
  static constexpr std::size_t kBlocks = 64;
  struct alignas(kBlockBytes) Block {
    std::array<char, kBlockBytes> bytes;
  };

  explicit DirectWriter(base::Descriptor descriptor) : descriptor_(std::move(descriptor)) {}
  [[nodiscard]] char* buffer() { return blocks_.front().bytes.data(); }
  [[nodiscard]] int begin_block(const base::Descriptor& file, std::uint64_t at, std::size_t head_bytes);
  [[nodiscard]] int put(std::uint64_t at, std::size_t size_bytes);

  base::Descriptor descriptor_;
  std::vector<Block> blocks_{kBlocks};    // of the last write
  std::size_t last_block_ = 0;            // of them, in bytes
  std::optional<std::uint64_t> kept_at_;  // the place in the file of what the last block holds
};

}  // namespace parley::wal
