// Log replication, commitment and membership changes (Raft thesis 3.5, 3.6, 4 and 10.2). Private to src/raft.
// The functions are defined in three files:
//
//   leader.cc          proposals, responses from followers, the commit index, membership changes
//   leader_sending.cc  the appends, heartbeats and snapshot offers that a leader sends
//   follower.cc        a follower's handling of those messages
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "raft/internal/core_state.h"

namespace parley::raft {

// Turns a candidate that has won its election into the leader, and appends the no-op entry of the new term.
void become_leader(CoreState& state);

// Returns the leader's Progress for `member`, or null if `member` is not one of its peers.
[[nodiscard]] Progress* find_peer(Leader& leader, const Member& member);
[[nodiscard]] const Progress* find_peer(const Leader& leader, const Member& member);

// Returns true if the peer has responded within the election timeout. A new peer counts as just heard from.
[[nodiscard]] bool is_recently_active(const CoreState& state, const Progress& peer);
// Returns true if the peer has acknowledged an entry, is at most max_append_entries behind the commit index,
// and needs no snapshot.
[[nodiscard]] bool is_caught_up(const CoreState& state, const Progress& peer);
[[nodiscard]] bool is_quorum_active(const CoreState& state, const Leader& leader);
// Returns true if the newest configuration is joint or not yet committed.
[[nodiscard]] bool is_change_in_progress(const CoreState& state);
// Returns true if an entry of the leader's own term is committed.
[[nodiscard]] bool term_has_commit(const CoreState& state, const Leader& leader);

[[nodiscard]] std::expected<Index, ProposeError> propose_command(CoreState& state, Payload data);
[[nodiscard]] std::expected<Index, ProposeError> propose_no_op(CoreState& state);
[[nodiscard]] std::expected<Index, ChangeRefusal> propose_change(CoreState& state,
                                                                 const Configuration& target);

// On a leader, raises the commit index to the highest index that a quorum has stored, provided that the entry
// there is of the leader's own term. If that commits a configuration, takes the next step of the membership
// change.
void advance_commit(CoreState& state);
// On a leader, sends all appends, snapshot offers and commit notices that are due, and starts a heartbeat
// round if one is due for waiting reads (see LeaderReads::wants_round()). Called for each Output.
void replicate(CoreState& state);
// Steps down if the leader has lost its quorum. Otherwise cancels a leadership transfer that has timed out,
// and sends the periodic heartbeats.
void tick_leader(CoreState& state);
// Sends a heartbeat with a new round number to every peer. If the leader has committed an entry of its own
// term, also assigns the waiting reads to that round.
void start_heartbeat_round(CoreState& state, Leader& leader);

// Implements Core::needed_after_snapshot().
[[nodiscard]] std::optional<Index> needed_after_snapshot(const CoreState& state);

// Sends a lagging peer the entries that the caller has read from disk for it.
void send_fetched(CoreState& state, const FetchRequest& request, std::vector<Entry> entries);

void handle(CoreState& state, const Message& message, const AppendRequest& request);
void handle(CoreState& state, const Message& message, const AppendResponse& response);
void handle(CoreState& state, const Message& message, const HeartbeatRequest& request);
void handle(CoreState& state, const Message& message, const HeartbeatResponse& response);
void handle(CoreState& state, const Message& message, const SnapshotOffer& offer);

}  // namespace parley::raft
