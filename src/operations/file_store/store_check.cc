#include "operations/file_store/store_check.h"

#include <algorithm>
#include <chrono>

namespace parley::operations {

base::Result<blobs::ScrubReport> StoreCheck::advance(const OpenStore& open, base::Position position,
                                                     node::Deadline pause_at) {
  if (position > position_) {
    position_ = position;
    next_bucket_ = 0;
    report_ = {};
  }
  while (!report_.is_finished) {
    const auto range = cluster_.read_range(next_bucket_);
    const auto store = range ? open(range->view.record) : std::unexpected(range.error());
    if (!store) {
      return std::unexpected(store.error());
    }
    while (next_bucket_ < range->referenced.next_bucket) {
      if (const auto checked = check_next_bucket(*store, range->referenced); !checked) {
        return std::unexpected(checked.error());
      }
      report_.is_finished = ++next_bucket_ == base::kBucketCount;
      if (std::chrono::steady_clock::now() >= pause_at) {
        return report_;
      }
    }
  }
  return report_;
}

base::Result<void> StoreCheck::check_next_bucket(const ChunkStore& store,
                                                 const base::ReferencedBlobs& referenced) {
  const auto bucket_of = [](const base::ReferencedBlob& chunk) -> unsigned {
    return chunk.hash.bytes.front();
  };
  const auto [first, end] = std::ranges::equal_range(referenced.blobs, next_bucket_, {}, bucket_of);
  if (first == end) {
    return {};
  }
  const auto objects = store.list(next_bucket_);
  if (!objects) {
    return std::unexpected(objects.error());
  }
  for (auto chunk = first; chunk != end; ++chunk) {
    if (!chunk->is_stored) {
      continue;
    }
    ++report_.blobs;
    const auto object = newest_object(*objects, chunk->hash);
    // Count a chunk as missing only if neither the store nor any node has it. A node's copy is enough,
    // because the node secures the chunk in the store before it deletes that copy.
    if ((!object || object->size_bytes != chunk->size_bytes) && !cluster_.get_from_nodes(chunk->hash)) {
      ++report_.missing;
      if (report_.not_found.size() < blobs::kMaxNotFound) {
        report_.not_found.push_back(chunk->hash);
      }
    }
  }
  return {};
}

}  // namespace parley::operations
