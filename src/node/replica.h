// Replica is the implementation of ChatNode. It combines the log on disk, Raft, the state machine and the
// threads that run them (see docs/architecture.md).
//
// Call open(), stop() and kill() from a single thread. The methods of ChatNode are thread-safe.
#pragma once

#include <expected>
#include <memory>
#include <stop_token>
#include <string>

#include "backup/backup_source.h"
#include "node/api/chat_node.h"
#include "node/peer/transport.h"
#include "node/replica_options.h"
#include "wal/file_system.h"

namespace parley::node {

class BlobRouter;

class Replica : public ChatNode {
 public:
  // Recovers the log and the state, and starts the node. `files` and `transport` must outlive the replica. On
  // failure, returns a message for the operator. A state that cannot be opened is not a failure (rule 16):
  // the node starts anyway and reports the problem in status().
  [[nodiscard]] static std::expected<std::unique_ptr<Replica>, std::string> open(ReplicaOptions options,
                                                                                 wal::FileSystem& files,
                                                                                 Transport& transport);
  // Behaves like kill(), unless the replica has already stopped.
  ~Replica() override = default;

  // Copies and verifies the state for a scheduled backup, and blocks meanwhile. Returns a backup::Source that
  // reads the copy. Fails unless the copy has all writes that were acknowledged before the call. Any thread
  // may call this. Only one such Source may exist at a time, and it must be destroyed before the replica
  // stops.
  [[nodiscard]] virtual backup::SourceResult open_backup_source(const std::stop_token& stop) = 0;

  // Returns the same object as blobs(), but as a BlobRouter, so that the caller can attach a file store.
  [[nodiscard]] virtual BlobRouter& blob_router() = 0;

  // Shuts down cleanly: tries to hand over leadership, ends pending requests with a result or an error, seals
  // the log, and commits the state. This normally takes well under two seconds. Pending requests that were
  // made through blobs() may get neither a result nor an error: their callbacks may never be called (see
  // BlobThread::stop()).
  virtual void stop() = 0;
  // Stops as if the process had crashed, without a handover, a final seal of the log or a final commit of the
  // state. Unlike in a crash, pending requests still receive an error.
  virtual void kill() = 0;
};

}  // namespace parley::node
