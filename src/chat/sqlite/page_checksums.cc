#include "chat/sqlite/page_checksums.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/little_endian.h"

namespace parley::chat {
namespace {

constexpr std::size_t kPagesPerBlock = PageChecksums::kBlockBytes / sizeof(std::uint32_t) - 1;
constexpr std::size_t kChecksumBytesPerBlock = kPagesPerBlock * sizeof(std::uint32_t);

// Never returns zero, which stands for an unknown checksum.
std::uint32_t page_checksum(std::string_view bytes) { return std::max(base::crc32c(bytes), 1U); }

}  // namespace

void PageChecksums::set(std::size_t page, std::uint32_t checksum) {
  if (page >= checksums_.size()) {
    checksums_.resize((page / kPagesPerBlock + 1) * kPagesPerBlock);
    is_dirty_.resize(checksums_.size() / kPagesPerBlock);
  }
  if (checksums_[page] != checksum) {
    checksums_[page] = checksum;
    is_dirty_[page / kPagesPerBlock] = true;
  }
}

void PageChecksums::record(std::size_t page, std::string_view bytes) {
  const std::uint32_t checksum = page_checksum(bytes);
  const std::scoped_lock lock(mutex_);
  set(page, checksum);
}

bool PageChecksums::verify(std::size_t page, std::string_view bytes) {
  const std::uint32_t checksum = page_checksum(bytes);
  const std::scoped_lock lock(mutex_);
  if (page < checksums_.size() && checksums_[page] != 0) {
    return checksums_[page] == checksum;
  }
  set(page, checksum);
  return true;
}

void PageChecksums::invalidate(std::size_t first, std::size_t count) {
  const std::scoped_lock lock(mutex_);
  for (std::size_t page = first; page < checksums_.size() && page - first < count; ++page) {
    set(page, 0);
  }
}

bool PageChecksums::matches_any_page(std::string_view bytes) {
  const std::uint32_t checksum = page_checksum(bytes);
  const std::scoped_lock lock(mutex_);
  return std::ranges::find(checksums_, checksum) != checksums_.end();
}

void PageChecksums::load(std::string_view blocks) {
  const std::scoped_lock lock(mutex_);
  checksums_.assign(blocks.size() / kBlockBytes * kPagesPerBlock, 0);
  is_dirty_.assign(checksums_.size() / kPagesPerBlock, false);
  for (std::size_t block = 0; block < is_dirty_.size(); ++block) {
    const std::string_view bytes = blocks.substr(block * kBlockBytes, kBlockBytes);
    if (base::crc32c(bytes.substr(0, kChecksumBytesPerBlock)) !=
        base::read_le<std::uint32_t>(bytes, kChecksumBytesPerBlock)) {
      continue;
    }
    for (std::size_t i = 0; i < kPagesPerBlock; ++i) {
      checksums_[block * kPagesPerBlock + i] = base::read_le<std::uint32_t>(bytes, i * sizeof(std::uint32_t));
    }
  }
}

std::vector<PageChecksums::Block> PageChecksums::take_dirty_blocks() {
  const std::scoped_lock lock(mutex_);
  std::vector<Block> blocks;
  for (std::size_t block = 0; block < is_dirty_.size(); ++block) {
    if (!is_dirty_[block]) {
      continue;
    }
    is_dirty_[block] = false;
    Block& out = blocks.emplace_back(Block{.offset_bytes = block * kBlockBytes, .bytes = {}});
    for (std::size_t i = 0; i < kPagesPerBlock; ++i) {
      base::append_le(out.bytes, checksums_[block * kPagesPerBlock + i]);
    }
    base::append_le(out.bytes, base::crc32c(out.bytes));
  }
  return blocks;
}

void PageChecksums::mark_all_dirty() {
  const std::scoped_lock lock(mutex_);
  is_dirty_.assign(is_dirty_.size(), true);
}

}  // namespace parley::chat
