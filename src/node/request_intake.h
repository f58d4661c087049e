// RequestIntake is the entry point for requests (writes, reads and calls to the leader) and for peer
// messages. It acquires permits, and then queues the request or message for the core loop. A stale read is
// queued for the apply thread instead. If no permit is available, a request fails at once, and a peer message
// is dropped. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "node/api/status_board.h"
#include "node/apply_thread.h"
#include "node/core/core_inbox.h"
#include "node/replica_options.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class RequestIntake {
 public:
  RequestIntake(const ReplicaLimits& limits, const StatusBoard& board, CoreInbox& inbox,
                ApplyQueue& apply_queue);

  void write(const chat::Command& command, Deadline deadline, WriteCallback done);
  void read(ReadMode mode, Deadline deadline, ReadCallback done);
  // Reads the applied state for the node's own use. Such a read needs no permit.
  void read_applied(ReadCallback done);
  void call_leader(CallToLeader call, ApiCallback done);
  // Queues a peer's messages for the core loop, or drops them all if no permit is free. The peer protocol
  // tolerates lost messages.
  void deliver_messages(const raft::Member& from, std::vector<PeerMessage> messages);

  // From now on, a request that cannot be queued fails as "shutting down" instead of "overloaded". Returns
  // false if close() was called before.
  [[nodiscard]] bool close() { return !is_closing_.exchange(true); }

  [[nodiscard]] const std::shared_ptr<Permits>& write_permits() const { return write_permits_; }
  [[nodiscard]] std::uint64_t acknowledged_writes() const {
    return acknowledged_writes_.load(std::memory_order_relaxed);
  }

 private:
  template <class Pending>
  void fail_unqueued(Pending& pending) const;

  const StatusBoard& board_;
  CoreInbox& inbox_;
  ApplyQueue& apply_queue_;
  const std::shared_ptr<Permits> write_permits_;
  const std::shared_ptr<Permits> read_permits_;
  const std::shared_ptr<Permits> message_permits_;
  const std::shared_ptr<Permits> call_permits_;
  const std::shared_ptr<Permits> call_byte_permits_;
  std::atomic<std::uint64_t> acknowledged_writes_{0};
  std::atomic<bool> is_closing_{false};
};

}  // namespace parley::node
