// Log replication, commitment and membership changes (Raft thesis 3.5, 3.6, 4 and 10.2). Private to src/raft.
// The functions are defined in three files:
//
//   leader.cc          proposals, responses from followers, the commit index, leadership transfer
//   leader_sending.cc  the appends, heartbeats and snapshot offers that a leader sends
//   follower.cc        a follower's handling of those messages
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "raft/internal/core_state.h"

namespace parley::raft {

// Turns a candidate that has won its election into the leader, and appends the no-op entry of the new term.
void start_leading(Machine& machine);

// Returns true if the peer has responded within the election timeout.
[[nodiscard]] bool is_in_touch(const Machine& machine, const Progress& peer);
// Returns true if one append could bring the peer up to the commit index.
[[nodiscard]] bool is_caught_up(const Machine& machine, const Progress& peer);
[[nodiscard]] bool quorum_is_in_touch(const Machine& machine, const Leader& leader);
// Returns true if the newest configuration is joint or not yet committed.
[[nodiscard]] bool change_is_under_way(const Machine& machine);
// Returns true if an entry of the leader's own term is committed.
[[nodiscard]] bool term_has_commit(const Machine& machine, const Leader& leader);

[[nodiscard]] std::expected<Index, ProposeError> propose_command(Machine& machine, Payload data);
[[nodiscard]] std::expected<Index, ProposeError> propose_no_op(Machine& machine);
[[nodiscard]] std::expected<Index, ChangeRefusal> propose_change(Machine& machine,
                                                                 const Configuration& target);
void transfer(Machine& machine, const Member& target, bool by_order);

// On a leader, raises the commit index to the highest index that a quorum has stored. If that commits a
// configuration, takes the next step of the membership change.
void advance_commit(Machine& machine);
// On a leader, sends all appends, snapshot offers and commit notices that are due, and starts a heartbeat
// round if reads are waiting for one. Called for each Output.
void replicate(Machine& machine);
// Steps down if the leader has lost its quorum, expires a leadership transfer, and sends periodic heartbeats.
void tick_leader(Machine& machine);
// Sends a heartbeat with a new round number to every peer, and assigns the waiting reads to that round.
void start_heartbeat_round(Machine& machine, Leader& leader);

// Implements Core::needed_after_snapshot().
[[nodiscard]] std::optional<Index> needed_after_snapshot(const Machine& machine);

// Sends a lagging peer the entries that the caller has read from disk for it.
void send_fetched(Machine& machine, const FetchRequest& request, std::vector<Entry> entries);

void handle(Machine& machine, const Message& message, const AppendRequest& request);
void handle(Machine& machine, const Message& message, const AppendResponse& response);
void handle(Machine& machine, const Message& message, const HeartbeatRequest& request);
void handle(Machine& machine, const Message& message, const HeartbeatResponse& response);
void handle(Machine& machine, const Message& message, const SnapshotOffer& offer);

}  // namespace parley::raft
