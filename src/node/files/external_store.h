// ExternalStore is the interface through which the operations layer adds a file store to a node. Once an
// ExternalStore is attached, the node's BlobRouter passes every BlobAccess call to it. If a call concerns the
// nodes' own disks, the ExternalStore passes that call on to BlobRouter::local(). Thread-safe. No method
// blocks.
#pragma once

#include <functional>
#include <vector>

#include "node/api/chat_node.h"
#include "node/files/file_storage_record.h"

namespace parley::node {

using SecureDone = std::move_only_function<void(std::vector<base::BlobHash> secured)>;

class ExternalStore : public BlobAccess {
 public:
  // Makes sure that the file store has `chunks`, uploading them if necessary, so that this node can delete
  // its own copies. `view` must come from the same read of the state as `chunks`. Calls `done` exactly once,
  // with the sorted hashes of the chunks whose local copies may be deleted.
  virtual void secure(FileStorageView view, std::vector<base::ReferencedBlob> chunks, SecureDone done) = 0;
};

}  // namespace parley::node
