// One function uploads a new chunk to the file store. The other makes sure that the store has a chunk before
// a node deletes its own copy. After either, the store may hold the only copy (docs/protocol.md, rule 24).
//
// A move of the files back to the nodes could miss an object that is written while the move runs. Both
// functions therefore rely on the store alone only after a linearizable read has shown that no such move has
// begun in the meantime. The functions block.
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
