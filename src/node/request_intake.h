// RequestIntake is the entry point for client requests and peer messages. It acquires a permit for each, and
// queues it for the core loop or, in the case of a stale read, for the apply thread. A request that gets no
// permit fails at once. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "node/api/status_board.h"
#include "node/apply_thread.h"
#include "node/core/core_inbox.h"
#include "node/replica.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class Intake {
 public:
  Intake(const ReplicaLimits& limits, const StatusBoard& board, CoreInbox& inbox, ApplyQueue& apply_queue);

  void write(const chat::Command& command, Deadline deadline, WriteCallback done);
  void read(ReadMode mode, Deadline deadline, ReadCallback done);
  // Reads the applied state for the node's own use. Such a read needs no permit.
  void read_applied(ReadCallback done);
  void call_leader(CallToLeader call, ApiCallback done);
  // Drops the messages if no permit is free. The peer protocol tolerates lost messages.
  void messages(const raft::Member& from, std::vector<PeerMessage> messages);

  // From now on, a request that cannot be queued fails as "shutting down" instead of "overloaded". Returns
  // false if close() was called before.
  [[nodiscard]] bool close() { return !is_closing_.exchange(true); }

  [[nodiscard]] const std::shared_ptr<Places>& write_places() const { return write_places_; }
  [[nodiscard]] std::uint64_t acknowledged_writes() const {
    return acknowledged_writes_.load(std::memory_order_relaxed);
  }

 private:
  template <class Pending>
  void fail_unqueued(Pending& pending) const;

  const StatusBoard& board_;
  CoreInbox& inbox_;
  ApplyQueue& apply_queue_;
  const std::shared_ptr<Places> write_places_;
  const std::shared_ptr<Places> read_places_;
  const std::shared_ptr<Places> message_places_;
  const std::shared_ptr<Places> call_places_;
  const std::shared_ptr<Places> call_bytes_;
  std::atomic<std::uint64_t> acknowledged_writes_{0};
  std::atomic<bool> is_closing_{false};
};

}  // namespace parley::node
