#include "operations/file_store/chunk_transfers.h"

#include <optional>
#include <utility>

namespace parley::operations {

base::Result<bool> upload_to_store(FileCluster& cluster, const OpenStore& open, const blobs::Blob& blob) {
  auto view = cluster.read_view(node::ReadMode::linearizable);
  while (view && node::uploads_to_store(view->record.phase)) {
    const auto store = open(view->record);
    if (const auto put = store ? store->put(blob, view->position) : std::unexpected(store.error()); !put) {
      return std::unexpected(put.error());
    }
    if (node::uploads_to_nodes(view->record.phase)) {
      return true;
    }
    const std::uint64_t moves_back = view->record.moves_back;
    view = cluster.read_view(node::ReadMode::linearizable);
    if (view && view->record.moves_back == moves_back) {
      return false;
    }
  }
  return view ? base::Result<bool>(true) : std::unexpected(view.error());
}

std::vector<base::BlobHash> secure_chunks(FileCluster& cluster, const OpenStore& open,
                                          const node::FileStorageView& view,
                                          const std::vector<base::ReferencedBlob>& chunks) {
  const auto store = open(view.record);
  if (!store) {
    return {};
  }
  std::vector<base::BlobHash> secured;
  std::optional<unsigned> listed_bucket;
  base::Result<std::vector<ChunkObject>> objects;
  for (const base::ReferencedBlob& chunk : chunks) {
    const base::BlobHash& hash = chunk.hash;
    if (const unsigned bucket = hash.bytes.front(); std::exchange(listed_bucket, bucket) != bucket) {
      objects = store->list(bucket);
    }
    if (!objects) {
      break;
    }
    // An object at or below the deletion fence is no safe copy, because a delayed DELETE may still remove it.
    if (const auto object = newest_object(*objects, hash);
        object && object->position > view.record.deletion_fence && object->size_bytes == chunk.size_bytes) {
      secured.push_back(hash);
    } else if (const auto data = cluster.get_from_nodes(hash)) {
      if (!store->put({hash, *data}, view.position)) {
        break;
      }
      secured.push_back(hash);
    }
  }
  const auto current = cluster.read_view(node::ReadMode::linearizable);
  if (!current || current->record.moves_back != view.record.moves_back) {
    secured.clear();
  }
  return secured;
}

}  // namespace parley::operations
