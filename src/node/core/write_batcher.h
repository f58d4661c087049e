// WriteBatcher holds local and forwarded writes until GroupCommit releases them, and then passes them to the
// WriteForwarder in order of arrival. A follower briefly holds its writes while it is storing entries. The
// writes then usually leave in the same frame as the acknowledgement of those entries, and arrive in time for
// the leader's next batch.
//
// Passive. Used only on the core thread.
#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <variant>

#include "node/peer/peer_message.h"
#include "node/requests/group_commit.h"
#include "node/requests/pending_requests.h"
#include "node/requests/write_forwarding.h"

namespace parley::node {

class WriteBatcher {
 public:
  explicit WriteBatcher(WriteForwarder& forwarder) : forwarder_(forwarder) {}

  void add(PendingWritePtr write) { writes_.emplace_back(std::move(write)); }
  void add(const raft::Member& origin, ForwardWrite&& forward) {
    writes_.emplace_back(ReceivedForward{origin, std::move(forward)});
  }
  // Returns true if group commit should stop delaying the collected writes. The caller must then call
  // submit().
  [[nodiscard]] bool try_release(bool is_batch_in_flight, bool is_leader, SteadyTime now) {
    return group_commit_.try_release_batch(
        {.writes = writes_.size(), .is_batch_in_flight = is_batch_in_flight, .is_leader = is_leader}, now);
  }
  void submit(SteadyTime now);
  // Fails the waiting local writes, and drops the forwarded ones.
  void stop();

  [[nodiscard]] bool is_empty() const { return writes_.empty(); }
  // Returns the latest time at which group commit will release the waiting writes, or nullopt if no write is
  // waiting.
  [[nodiscard]] std::optional<SteadyTime> deadline() const { return group_commit_.deadline(); }

 private:
  struct ReceivedForward {
    raft::Member origin;
    ForwardWrite forward;
  };
  using BatchedWrite = std::variant<PendingWritePtr, ReceivedForward>;

  WriteForwarder& forwarder_;
  std::deque<BatchedWrite> writes_;
  GroupCommit group_commit_;
};

}  // namespace parley::node
