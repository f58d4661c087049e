// Uploads a new chunk to the file store, and checks that the store has a chunk before a node deletes its own
// copy. After either operation, the store may hold the only copy (docs/protocol.md, rule 24).
//
// A move of the files back to the nodes could miss an object that is written while the move runs. So before
// they rely on the store alone, both functions check with a linearizable read that no such move has begun in
// the meantime. The functions block.
#pragma once

#include <vector>

#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"

namespace parley::operations {

// Writes a chunk to the store if the current phase requires that. The chunk's hash must already be in the log
// (rule 20). Returns whether the caller must also store the chunk on the nodes.
[[nodiscard]] base::Result<bool> upload_to_store(FileCluster& cluster, const OpenStore& open,
                                                 const blobs::Blob& blob);

// Makes sure that the store has `chunks`, which must be sorted, and returns the hashes of those whose local
// copies may be deleted. Uploads each chunk that has no object of the right size above the deletion fence
// (FileStorageRecord::deletion_fence), or leaves the chunk out of the result if no node can supply it. Stops
// at the first request to the store that fails, and leaves the remaining chunks out of the result.
[[nodiscard]] std::vector<base::BlobHash> secure_chunks(FileCluster& cluster, const OpenStore& open,
                                                        const node::FileStorageView& view,
                                                        const std::vector<base::ReferencedBlob>& chunks);

}  // namespace parley::operations
