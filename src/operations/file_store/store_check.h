// StoreCheck finds the chunks that neither the file store nor a node has, for `parley cluster verify`. It
// compares the names and sizes of the file store's objects with the state. It does not download the objects,
// because S3 services charge for downloads. Not thread-safe. The methods block.
#pragma once

#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"

namespace parley::operations {

class StoreCheck {
 public:
  explicit StoreCheck(FileCluster& cluster) : cluster_(cluster) {}

  // Continues the check until it is finished or the time `pause_at` has come, and returns its progress.
  // `position` only identifies the check: a higher value than in all earlier calls starts a new check, and
  // any other value continues the current check. The check does not read the state at that position. Each
  // call reads the current state for the buckets that it visits.
  [[nodiscard]] base::Result<blobs::ScrubReport> advance(const OpenStore& open, base::Position position,
                                                         node::Deadline pause_at);

 private:
  [[nodiscard]] base::Result<void> check_next_bucket(const ChunkStore& store,
                                                     const base::ReferencedBlobs& referenced);

  FileCluster& cluster_;
  base::Position position_;
  unsigned next_bucket_ = 0;
  blobs::ScrubReport report_;
};

}  // namespace parley::operations
