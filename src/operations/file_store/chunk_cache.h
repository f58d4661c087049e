// ChunkCache keeps recently uploaded or downloaded chunks of the file store on this node's disk.
//
// The cache is a ring buffer in one file, in which a new chunk overwrites the oldest ones. The file has no
// name, so the system frees it when the process ends, and nothing needs to be synced or cleaned up. Every
// read checks the chunk's hash, so a failed or concurrent write causes only a miss.
//
// Thread-safe. get() and put() block on the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "base/os/file_descriptor.h"
#include "blobs/message.h"
#include "operations/cluster/task.h"

namespace parley::operations {

class ChunkCache : public Task {
 public:
  // Creates the file in `folder`. If that fails, the cache stays empty.
  ChunkCache(const std::string& folder, std::uint64_t max_bytes);

  // Does not access the disk.
  [[nodiscard]] bool contains(const base::BlobHash& hash) const;
  // Returns an empty payload if the cache has no intact copy.
  [[nodiscard]] base::Payload get(const base::BlobHash& hash);
  void put(const blobs::Blob& blob);
  [[nodiscard]] std::uint64_t size_bytes() const { return file_bytes_; }
  // Empties the cache at regular intervals, because it may hold chunks of deleted files (docs/purging.md).
  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

 private:
  struct Extent {
    std::uint64_t offset_bytes = 0;
    std::size_t size_bytes = 0;
  };

  [[nodiscard]] bool has_disk_space() const;
  // The caller of these two methods holds the lock.
  void evict_range(std::uint64_t first_byte, std::uint64_t end_byte);
  void erase(const base::BlobHash& hash);

  const base::FileDescriptor file_;
  const std::uint64_t max_bytes_;
  std::atomic<std::uint64_t> file_bytes_{0};
  mutable std::mutex mutex_;  // Guards the fields below.
  std::uint64_t next_offset_bytes_ = 0;
  std::map<base::BlobHash, Extent> extents_;
  std::map<std::uint64_t, base::BlobHash> hashes_by_offset_;
};

}  // namespace parley::operations
