// The leader's side of a leadership transfer (Raft thesis 3.10). Private to src/raft.
//
// While a transfer is in progress, the leader refuses proposals, so that the target can catch up. Once the
// target has stored the whole log, the leader sends it TimeoutNow, and the target starts an election at once
// (see election_and_pre_vote.h). If the leader still leads after an election timeout, it gives up the
// transfer and accepts proposals again.
#pragma once

#include "raft/internal/core_state.h"

namespace parley::raft {

// Implements Core::transfer_leadership().
void start_transfer(CoreState& state, const Member& target, bool by_operator);
// If a transfer is in progress and its target has stored the whole log, asks the target to campaign.
void send_timeout_now_if_ready(CoreState& state, const Leader& leader);
// Gives up a transfer that has taken an election timeout.
void expire_transfer(const CoreState& state, Leader& leader);
// Asks a voter that has the whole log to campaign, if there is such a voter. This is for a leader that must
// step down now, and cannot wait for a voter to catch up.
void hand_over_without_waiting(CoreState& state, const Leader& leader);

}  // namespace parley::raft
