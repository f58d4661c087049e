#include "chat/sqlite/page_checksums.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/little_endian.h"

namespace parley::chat {
namespace {

constexpr std::size_t kPagesPerBlock = PageSums::kBlockBytes / sizeof(std::uint32_t) - 1;
constexpr std::size_t kBytesOfSums = kPagesPerBlock * sizeof(std::uint32_t);

// Never returns zero, which stands for an unknown checksum.
std::uint32_t sum_of(std::string_view bytes) { return std::max(base::crc32c(bytes), 1U); }

}  // namespace

void PageSums::set(std::size_t page, std::uint32_t sum) {
  if (page >= sums_.size()) {
    sums_.resize((page / kPagesPerBlock + 1) * kPagesPerBlock);
    is_changed_.resize(sums_.size() / kPagesPerBlock);
  }
  if (sums_[page] != sum) {
    sums_[page] = sum;
    is_changed_[page / kPagesPerBlock] = true;
  }
}

void PageSums::wrote(std::size_t page, std::string_view bytes) {
  const std::uint32_t sum = sum_of(bytes);
  const std::scoped_lock lock(mutex_);
  set(page, sum);
}

bool PageSums::agrees(std::size_t page, std::string_view bytes) {
  const std::uint32_t sum = sum_of(bytes);
  const std::scoped_lock lock(mutex_);
  if (page < sums_.size() && sums_[page] != 0) {
    return sums_[page] == sum;
  }
  set(page, sum);
  return true;
}

void PageSums::forget(std::size_t first, std::size_t count) {
  const std::scoped_lock lock(mutex_);
  for (std::size_t page = first; page < sums_.size() && page - first < count; ++page) {
    set(page, 0);
  }
}

bool PageSums::has_anywhere(std::string_view bytes) {
  const std::uint32_t sum = sum_of(bytes);
  const std::scoped_lock lock(mutex_);
  return std::ranges::find(sums_, sum) != sums_.end();
}

void PageSums::load(std::string_view blocks) {
  const std::scoped_lock lock(mutex_);
  sums_.assign(blocks.size() / kBlockBytes * kPagesPerBlock, 0);
  is_changed_.assign(sums_.size() / kPagesPerBlock, false);
  for (std::size_t block = 0; block < is_changed_.size(); ++block) {
    const std::string_view bytes = blocks.substr(block * kBlockBytes, kBlockBytes);
    if (base::crc32c(bytes.substr(0, kBytesOfSums)) != base::read_le<std::uint32_t>(bytes, kBytesOfSums)) {
      continue;
    }
    for (std::size_t i = 0; i < kPagesPerBlock; ++i) {
      sums_[block * kPagesPerBlock + i] = base::read_le<std::uint32_t>(bytes, i * sizeof(std::uint32_t));
    }
  }
}

std::vector<PageSums::Block> PageSums::save() {
  const std::scoped_lock lock(mutex_);
  std::vector<Block> blocks;
  for (std::size_t block = 0; block < is_changed_.size(); ++block) {
    if (!is_changed_[block]) {
      continue;
    }
    is_changed_[block] = false;
    Block& out = blocks.emplace_back(Block{.offset_bytes = block * kBlockBytes, .bytes = {}});
    for (std::size_t i = 0; i < kPagesPerBlock; ++i) {
      base::append_le(out.bytes, sums_[block * kPagesPerBlock + i]);
    }
    base::append_le(out.bytes, base::crc32c(out.bytes));
  }
  return blocks;
}

void PageSums::not_saved() {
  const std::scoped_lock lock(mutex_);
  is_changed_.assign(is_changed_.size(), true);
}

}  // namespace parley::chat
