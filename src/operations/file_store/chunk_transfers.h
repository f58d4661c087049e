// The two operations after which a chunk may exist only in the file store: an upload, and the check that
// lets a node delete its copy (docs/protocol.md, rule 24).
//
// Both end with a linearizable read that shows that no move back to the nodes has begun in the meantime. The
// object then existed before any later move back began, so that move finds and copies it. The functions
// block.
#pragma once

#include <vector>

#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"

namespace parley::operations {

// Writes a chunk to the store if the current phase requires that. The chunk's hash must already be in the log
// (rule 20). Returns whether the caller must also store the chunk on the nodes.
[[nodiscard]] base::Result<bool> upload_to_store(FileCluster& cluster, const OpenStore& open,
                                                 const blobs::Blob& blob);

// Implements node::ExternalStore::secure(), and returns the secured hashes. `chunks` must be sorted. The
// function copies a chunk to the store unless the store has a lasting object for it, and skips the chunks for
// which that fails.
[[nodiscard]] std::vector<base::BlobHash> secure_chunks(FileCluster& cluster, const OpenStore& open,
                                                        const node::FileStorageView& view,
                                                        const std::vector<base::ReferencedBlob>& chunks);

}  // namespace parley::operations
