// Leader election (Raft thesis 3.4), including pre-vote (9.6), the lease against disruptive candidates
// (4.2.3) and the target's side of a leadership transfer (3.10). Private to src/raft.
//
// When its election timeout expires, a follower first becomes a pre-candidate and asks the voters whether
// they would vote for it. This changes no term, so a node that is partitioned or behind cannot depose a
// working leader. Only after winning the pre-vote does the node become a candidate, increment its term and
// request real votes. The target of a leadership transfer skips the pre-vote.
#pragma once

#include <optional>

#include "raft/internal/core_state.h"

namespace parley::raft {

// Makes this node a follower in `term`, and fails the pending reads of its previous role. If `term` is newer,
// also clears the vote, and drops the outgoing messages that were being held back until a disk write is
// synced.
void become_follower(CoreState& state, Term term, std::optional<Member> leader);

// Starts a pre-vote, unless this node is the leader or may not lead. While this node has changes that are not
// synced yet (see disk_is_behind()), the pre-vote is postponed to the next tick.
void campaign(CoreState& state);

// Returns true if all of these conditions hold:
// - This node has log entry 1, which bootstraps the cluster.
// - Campaigning is not disabled (see Core::may_campaign()).
// - This node is a voter in its last committed configuration or in a later one.
[[nodiscard]] bool may_lead(const CoreState& state);

// On a follower, returns true if the follower has heard from its leader within the election timeout. On a
// leader, returns true if the leader has heard from a quorum within that time. While the lease holds, the
// node ignores pre-vote requests, and ignores vote requests for a newer term unless they are part of a
// leadership transfer.
[[nodiscard]] bool lease_holds(const CoreState& state);
// Returns true if any change to the log, term or vote is not stored yet. A node with such a change does not
// start a pre-vote, because its disk may be hanging. If it won the pre-vote, it would increment its term in
// memory, and the higher term could spread and depose the leader. But the node could not take over, because
// it requests votes only after it has stored the new term (docs/consensus.md, C11).
[[nodiscard]] bool disk_is_behind(const CoreState& state);

// Advances the election timer. Called on every tick in all roles except leader.
void tick_election(CoreState& state);

void handle(CoreState& state, const Message& message, const PreVoteRequest& request);
void handle(CoreState& state, const Message& message, const PreVoteResponse& response);
void handle(CoreState& state, const Message& message, const VoteRequest& request);
void handle(CoreState& state, const Message& message, const VoteResponse& response);
void handle(CoreState& state, const Message& message, const TimeoutNow& request);

}  // namespace parley::raft
