// PageChecksums holds a CRC-32C for each page of one file, for use by ChecksumVfs. A page's checksum is
// recorded when the page is written. If a page has no checksum yet, one is recorded when the page is first
// read. The checksums are saved in blocks, so that only a few blocks must be rewritten when a few pages
// change. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace parley::chat {

class PageChecksums {
 public:
  static constexpr std::size_t kPageBytes = 4096;   // SQLite's default page size, which every state uses.
  static constexpr std::size_t kBlockBytes = 4096;  // 1,023 page checksums and a CRC of the block.

  void record(std::size_t page, std::string_view bytes);
  // Returns false if `bytes` do not match the page's checksum. If the page has no checksum yet, records the
  // checksum of `bytes` and returns true.
  [[nodiscard]] bool verify(std::size_t page, std::string_view bytes);
  void invalidate(std::size_t first, std::size_t count);
  // Whether `bytes` match any recorded checksum. ChecksumVfs keeps a separate PageChecksums for SQLite's WAL,
  // and calls this method on that object when a database page fails verification. A match means that another
  // process has copied the page from the WAL into the database. The page is then intact, and only its
  // recorded checksum is out of date.
  [[nodiscard]] bool matches_any_page(std::string_view bytes);

  // Replaces all checksums with saved ones. To save checksums, the caller writes each block from
  // take_dirty_blocks() to a file, at the block's `offset_bytes`. `blocks` must be the contents of that file.
  // The checksums in a damaged block become unknown.
  void load(std::string_view blocks);
  struct Block {
    std::size_t offset_bytes = 0;
    std::string bytes;
  };
  // Returns the encoded blocks that have changed since the last call.
  [[nodiscard]] std::vector<Block> take_dirty_blocks();
  // Makes the next take_dirty_blocks() return all blocks. Call it if the blocks could not be stored.
  void mark_all_dirty();

 private:
  void set(std::size_t page, std::uint32_t checksum);

  std::mutex mutex_;
  // Each page's checksum, or zero if it is unknown. Guarded by mutex_. A growing vector would need up to
  // three times the memory of a deque, because the allocator keeps the vector's previous buffers.
  std::deque<std::uint32_t> checksums_;
  // One flag for each block of checksums. True if the next take_dirty_blocks() must return that block.
  // Guarded by mutex_.
  std::vector<bool> is_dirty_;
};

}  // namespace parley::chat
