// SnapshotPorts is the interface through which log compaction and snapshot transfer act on the rest of the
// node. No method blocks. Called only on the core thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/peer/peer_message.h"
#include "node/storage/snapshot_job.h"
#include "raft/types.h"

namespace parley::node {

class SnapshotPorts {
 public:
  virtual ~SnapshotPorts() = default;
  // Sends a message to a peer. Returns false if there is no link to the peer or the link's queue is full.
  [[nodiscard]] virtual bool send(base::NodeId to, PeerMessage message) = 0;
  // Asks the disk thread to compact the log up to `point`. Returns false if its queue is full.
  [[nodiscard]] virtual bool compact(const raft::CompactionPoint& point) = 0;
  // Asks the disk thread to continue the log in a new segment. Returns false if its queue is full.
  [[nodiscard]] virtual bool start_new_segment() { return true; }
  // Returns the highest index up to which the log can be compacted while keeping at least `size_bytes` in
  // whole segment files. Returns index 0 if the log is smaller than that.
  [[nodiscard]] virtual raft::Index compaction_limit_keeping(std::uint64_t size_bytes) = 0;
  // Queues a job for the snapshot thread. If the queue is full, returns false and leaves `job` unchanged.
  [[nodiscard]] virtual bool submit_snapshot_job(SnapshotJob& job) = 0;
  // Asks the apply thread to copy the state to `file` in the data folder. The result arrives as a StateCopied
  // event. Returns false if the apply thread's queue is full.
  [[nodiscard]] virtual bool copy_state(std::uint64_t id, const std::string& file) = 0;
  // Returns an error message if writing `more_bytes` to the data folder would leave too little free space.
  [[nodiscard]] virtual std::optional<std::string> check_free_space(std::uint64_t /*more_bytes*/) const {
    return std::nullopt;
  }
};

}  // namespace parley::node
