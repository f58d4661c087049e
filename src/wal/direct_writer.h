// DirectWriter writes to a file with O_DIRECT and O_DSYNC. Such a write bypasses the page cache and is on
// stable storage when it returns, so one system call replaces a write and a sync.
//
// Direct writes must cover whole blocks. If the new data begins in the middle of a block, the existing bytes
// at the start of that block must be written again. They are taken from the previous write's buffer, or read
// from the file. Private to src/wal. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/os/file_descriptor.h"

namespace parley::wal {

class DirectWriter {
 public:
  // Returns nullopt if the file cannot be reopened for direct writes, for example because its file system
  // does not support them.
  [[nodiscard]] static std::optional<DirectWriter> open(const base::FileDescriptor& file);

  // Writes `bytes` at `offset_bytes`, and fills the rest of the last block with zeros. Returns an errno, or 0
  // on success. If the first write fails with EINVAL, the file system does not support direct writes after
  // all, and nothing was written.
  [[nodiscard]] int write(const base::FileDescriptor& file, std::uint64_t offset_bytes,
                          std::string_view bytes);
  // Call this when the file is written in any other way, which makes the cached last block outdated.
  void invalidate_cached_block() { cached_block_offset_.reset(); }

 private:
  static constexpr std::size_t kBlockBytes = 4096;
  static constexpr std::size_t kBlocks = 64;
  struct alignas(kBlockBytes) Block {
    std::array<char, kBlockBytes> bytes;
  };

  explicit DirectWriter(base::FileDescriptor descriptor) : descriptor_(std::move(descriptor)) {}
  [[nodiscard]] char* buffer() { return blocks_.front().bytes.data(); }
  [[nodiscard]] int load_first_block(const base::FileDescriptor& file, std::uint64_t at,
                                     std::size_t head_bytes);
  [[nodiscard]] int write_buffer(std::uint64_t at, std::size_t size_bytes);

  base::FileDescriptor descriptor_;
  std::vector<Block> blocks_{kBlocks};  // The aligned buffer, which still holds the end of the last write.
  std::size_t last_block_ = 0;          // The byte offset of that write's last block in the buffer.
  // The offset in the file of the last block that was written, or nullopt if the buffer holds no valid copy
  // of that block.
  std::optional<std::uint64_t> cached_block_offset_;
};

}  // namespace parley::wal
