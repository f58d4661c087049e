// upload_to_store() uploads a new chunk to the file store. secure_chunks() makes sure that the store has a
// node's chunks before the node deletes its own copies. After either function, the store may hold the only
// copy of a chunk (docs/protocol.md, rule 24).
//
// While either function runs, the cluster may begin to move all files from the store back to the nodes. Such
// a move could miss an object that is written while the move runs. Both functions therefore make a
// linearizable read after writing, to check that no such move has begun in the meantime. Only if this check
// succeeds do they report that the nodes need no copy.
//
// Both functions block.
#pragma once

#include <vector>

#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"

namespace parley::operations {

// Writes a chunk to the store if the current phase requires that. The chunk's hash must already be in the log
// (rule 20). Returns whether the caller must also store the chunk on the nodes.
[[nodiscard]] base::Result<bool> upload_to_store(FileCluster& cluster, const OpenStore& open,
                                                 const blobs::Blob& blob);

// Makes sure that the store has `chunks`, which must be sorted. Returns the hashes of the chunks whose local
// copies may be deleted. A chunk is uploaded unless its newest object has the right size and a position above
// the deletion fence (FileStorageRecord::deletion_fence). If no node can supply a chunk for its upload, the
// chunk is left out of the result. If a request to the store fails, the function stops, and leaves the
// remaining chunks out too.
[[nodiscard]] std::vector<base::BlobHash> secure_chunks(FileCluster& cluster, const OpenStore& open,
                                                        const node::FileStorageView& view,
                                                        const std::vector<base::ReferencedBlob>& chunks);

}  // namespace parley::operations
