// Replica is the implementation of ChatNode. It combines the log on disk, Raft, the state machine and the
// threads that run them (see docs/architecture.md).
//
// Call open(), stop() and kill() from a single thread. The methods of ChatNode are thread-safe.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "node/api/chat_node.h"
#include "node/peer/transport.h"
#include "node/replica_options.h"
#include "wal/file_system.h"

namespace parley::node {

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

  // Shuts down cleanly: hands over leadership, completes all pending requests, seals the log, and commits and
  // checkpoints the state. This takes well under two seconds.
  virtual void stop() = 0;
  // Stops as if the process had crashed, without sealing, committing or flushing anything. Unlike in a crash,
  // pending requests still receive an error.
  virtual void kill() = 0;
};

}  // namespace parley::node
