// The queues of pending read barriers (Raft's ReadIndex, thesis 6.4), on a leader and on a follower. A read
// barrier yields the index that the state machine must apply before it serves a linearizable read. The leader
// confirms that it still leads with a numbered round of heartbeats. Not thread-safe.
//
// A read is never stale, for these reasons:
//   1. A read gets the leader's commit index at the start of its round. That round starts after the read has
//      arrived, and after an entry of the leader's own term has been committed.
//   2. Heartbeats with the round's number are sent only after the round has started. A peer acknowledges the
//      round only while the peer's term equals the leader's term.
//   3. So responses from a quorum prove that no newer leader had been elected when the read arrived. Every
//      write that was acknowledged before the read began is therefore at or below the read's index.
//
// Lost heartbeats need no retry, because a response to a later round also confirms all earlier rounds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "raft/types.h"

namespace parley::raft {

// A follower's ReadIndexRequest, which the leader answers with a message.
struct RemoteRead {
  Member from;
  std::uint64_t read_id = 0;
  bool operator==(const RemoteRead&) const = default;
};

// The reads that are confirmed by the same heartbeat round, and so get the same index.
struct ReadBatch {
  std::uint64_t round = 0;
  Index index;
  std::vector<std::uint64_t> local;
  std::vector<RemoteRead> remote;
  bool operator==(const ReadBatch&) const = default;
};

class LeaderReads {
 public:
  void add_local(std::uint64_t read_id);
  // Queues a read that a follower has requested. Ignores a duplicate of a request that is still waiting for
  // its round to start.
  void add_remote(const RemoteRead& read);

  // Returns true if reads are waiting for a round and no earlier reads are awaiting confirmation.
  [[nodiscard]] bool wants_round() const;
  // Assigns all waiting reads to the heartbeat `round` that is about to be sent, with `commit` as their
  // index.
  void start_round(std::uint64_t round, Index commit);
  // Removes and returns the batches up to `round`, which a quorum has acknowledged.
  [[nodiscard]] std::vector<ReadBatch> confirm(std::uint64_t round);
  // Removes and returns all pending reads. Called when this node stops leading.
  [[nodiscard]] std::vector<ReadBatch> fail_all();

  [[nodiscard]] std::size_t pending() const { return pending_; }
  bool operator==(const LeaderReads&) const = default;

 private:
  ReadBatch waiting_;             // Reads that have no round yet.
  std::deque<ReadBatch> rounds_;  // Reads whose round is not confirmed yet, oldest first.
  std::size_t pending_ = 0;
};

// A follower sends one ReadIndexRequest for all its waiting reads. Reads that arrive later wait until that
// request is answered, and then share the next one.
class FollowerReads {
 public:
  void add(std::uint64_t read_id) { waiting_.push_back(read_id); }

  struct Request {
    std::uint64_t wire_id = 0;
    std::uint64_t asked_at = 0;  // The tick of the first attempt.
    std::uint64_t sent_at = 0;   // The tick of the latest attempt.
    std::vector<std::uint64_t> reads;
    bool operator==(const Request&) const = default;
  };
  [[nodiscard]] bool wants_request() const { return !waiting_.empty() && !in_flight_; }
  void start_request(std::uint64_t wire_id, std::uint64_t now);
  // Returns the request that is in flight, if any.
  [[nodiscard]] std::optional<Request>& asked() { return in_flight_; }
  [[nodiscard]] const std::optional<Request>& asked() const { return in_flight_; }
  // Ends the request in flight and returns the ids of its reads. Returns an empty vector if `wire_id` is not
  // the id of that request.
  [[nodiscard]] std::vector<std::uint64_t> answered(std::uint64_t wire_id);
  [[nodiscard]] std::vector<std::uint64_t> fail_all();

  [[nodiscard]] std::size_t pending() const {
    return waiting_.size() + (in_flight_ ? in_flight_->reads.size() : 0);
  }
  bool operator==(const FollowerReads&) const = default;

 private:
  std::vector<std::uint64_t> waiting_;
  std::optional<Request> in_flight_;
};

}  // namespace parley::raft
