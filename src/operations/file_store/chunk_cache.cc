#include "operations/file_store/chunk_cache.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "base/os/unnamed_file.h"
#include "blobs/store.h"

namespace parley::operations {
namespace {

// Each chunk takes at least this much of the cache file. This minimum limits the number of cached chunks, and
// so keeps their in-memory index to about 1% of the file's size.
constexpr std::uint64_t kMinExtentBytes = 16UL * 1024;
constexpr std::chrono::hours kCachePurgeInterval{8};

// Returns an invalid descriptor if the file cannot be created. The cache then stays empty.
base::FileDescriptor create_cache_file(const std::string& folder) {
  auto file = base::create_unnamed_file(folder);
  if (!file) {
    spdlog::warn("cannot create the cache of the file store in {}: {}", folder, file.error().message());
    return base::FileDescriptor(-1);
  }
  return *std::move(file);
}

}  // namespace

ChunkCache::ChunkCache(const std::string& folder, std::uint64_t max_bytes)
    : file_(create_cache_file(folder)), max_bytes_(max_bytes) {}

bool ChunkCache::contains(const base::BlobHash& hash) const {
  const std::scoped_lock lock(mutex_);
  return extents_.contains(hash);
}

base::Payload ChunkCache::get(const base::BlobHash& hash) {
  std::unique_lock lock(mutex_);
  const auto found = extents_.find(hash);
  if (found == extents_.end()) {
    return {};
  }
  const Extent extent = found->second;
  lock.unlock();
  std::string bytes(extent.size_bytes, '\0');
  const bool is_read =
      ::pread(file_.fd(), bytes.data(), bytes.size(), static_cast<off_t>(extent.offset_bytes)) > 0;
  if (blobs::Blob blob{hash, base::Payload(std::move(bytes))}; is_read && blobs::is_intact(blob)) {
    return blob.data;
  }
  lock.lock();
  erase(hash);
  return {};
}

void ChunkCache::put(const blobs::Blob& blob) {
  const std::string_view bytes = blob.data.view();
  const std::uint64_t extent_bytes = std::max<std::uint64_t>(bytes.size(), kMinExtentBytes);
  const bool may_grow = has_disk_space();
  std::unique_lock lock(mutex_);
  const std::uint64_t ring_bytes = may_grow ? max_bytes_ : file_bytes_.load();
  if (extent_bytes > ring_bytes || extents_.contains(blob.hash)) {
    return;
  }
  const std::uint64_t offset_bytes = next_offset_bytes_ + extent_bytes > ring_bytes ? 0 : next_offset_bytes_;
  next_offset_bytes_ = offset_bytes + extent_bytes;
  file_bytes_ = std::max(file_bytes_.load(), next_offset_bytes_);
  evict_range(offset_bytes, next_offset_bytes_);
  // Release the lock during the write. The network thread calls contains(), which takes the same lock, and
  // that thread must not wait for the disk.
  lock.unlock();
  if (::pwrite(file_.fd(), bytes.data(), bytes.size(), static_cast<off_t>(offset_bytes)) !=
      std::ssize(bytes)) {
    return;
  }
  lock.lock();
  erase(blob.hash);
  evict_range(offset_bytes, offset_bytes + extent_bytes);
  extents_[blob.hash] = {offset_bytes, bytes.size()};
  hashes_by_offset_[offset_bytes] = blob.hash;
}

std::chrono::milliseconds ChunkCache::run_once(const std::stop_token& /*stop*/) {
  {
    const std::scoped_lock lock(mutex_);
    extents_.clear();
    hashes_by_offset_.clear();
    next_offset_bytes_ = 0;
    file_bytes_ = 0;
  }
  if (file_.fd() >= 0 && ::ftruncate(file_.fd(), 0) != 0) {
    spdlog::warn("cannot empty the cache of the file store: {}", std::generic_category().message(errno));
  }
  return kCachePurgeInterval;
}

// Whether the cache file may grow. It must leave free the disk space that is reserved for the log and state.
bool ChunkCache::has_disk_space() const {
  struct ::statvfs disk{};
  if (::fstatvfs(file_.fd(), &disk) != 0) {
    return false;
  }
  const std::uint64_t reserve_bytes =
      std::min<std::uint64_t>(3ULL << 30U, (256U << 20U) + disk.f_blocks * disk.f_frsize / 10);
  return disk.f_blocks == 0 || disk.f_bavail * disk.f_frsize > reserve_bytes;
}

// Evicts the chunks that start in this byte range of the file. The file is written sequentially, so a chunk
// that starts earlier and reaches into the range was already evicted by the previous write.
void ChunkCache::evict_range(std::uint64_t first_byte, std::uint64_t end_byte) {
  for (auto at = hashes_by_offset_.lower_bound(first_byte);
       at != hashes_by_offset_.end() && at->first < end_byte; at = hashes_by_offset_.erase(at)) {
    extents_.erase(at->second);
  }
}

void ChunkCache::erase(const base::BlobHash& hash) {
  if (const auto extent = extents_.extract(hash)) {
    hashes_by_offset_.erase(extent.mapped().offset_bytes);
  }
}

}  // namespace parley::operations
