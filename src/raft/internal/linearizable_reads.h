// Implements linearizable reads, from Core::read() to Output::reads, on a leader and on a follower. See
// read_index.h for the queues and for the safety argument. Private to src/raft.
#pragma once

#include "raft/internal/core_state.h"

namespace parley::raft {

// Queues a read. Fails it at once if no leader is known or too many reads are pending.
void start_read(CoreState& state, std::uint64_t read_id);
// Fails all pending reads. become_follower() calls this, even if the node is already a follower.
void fail_reads(CoreState& state);
// On a leader, answers the reads whose heartbeat round a quorum has acknowledged.
void release_confirmed_reads(CoreState& state);
// On a follower, sends the leader one request for all waiting reads, unless a request is in flight. Called
// each time the core produces an Output.
void request_reads(CoreState& state);
// On a follower, resends an unanswered request at the heartbeat interval, and fails the reads in that request
// if it is still unanswered after an election timeout.
void tick_reads(CoreState& state);

void handle(CoreState& state, const Message& message, const ReadIndexRequest& request);
void handle(CoreState& state, const Message& message, const ReadIndexResponse& response);

}  // namespace parley::raft
