// The follower's side of replication.h: handling the leader's appends, heartbeats and snapshot offers.
#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "raft/codec.h"
#include "raft/index_math.h"
#include "raft/internal/election_and_pre_vote.h"
#include "raft/internal/replication.h"

namespace parley::raft {
namespace {

// Records a message from the leader of the current term: becomes its follower if necessary, and resets the
// election timer.
void follow_leader(CoreState& state, const Member& leader) {
  base::ensure(state.as_leader() == nullptr, "a term must have at most one leader");
  auto* follower = std::get_if<Follower>(&state.role);
  if (follower == nullptr || !follower->leader) {
    become_follower(state, state.term(), leader);
    return;
  }
  base::ensure(*follower->leader == leader, "a term must have at most one leader");
  follower->last_leader_contact = state.now;
  state.election_elapsed = 0;
}

// Returns true if the entries have consecutive indexes, and their terms neither decrease nor exceed the
// sender's term.
bool is_well_formed(const Message& message, const AppendRequest& request) {
  Index index = request.prev_index;
  Term term = request.prev_term;
  for (const Entry& entry : request.entries) {
    if (entry.index != index.next() || entry.term < term) {
      return false;
    }
    index = entry.index;
    term = entry.term;
  }
  return term <= message.term;
}

void reject_append(CoreState& state, const Message& message, const AppendRequest& request) {
  const Index hint =
      state.log.last_with_term_at_most(std::min(request.prev_index, state.log.last()), request.prev_term);
  state.send(message.from, AppendResponse{.rejected = true,
                                          .rejected_prev = request.prev_index,
                                          .hint_index = hint,
                                          .hint_term = state.log.term_at(hint).value_or(Term())});
}

// Appends the entries that the log does not have yet, and overwrites conflicting ones. Returns false if an
// entry holds an invalid configuration. That entry and all later ones are then not appended.
bool append_entries(CoreState& state, const AppendRequest& request) {
  for (const Entry& entry : request.entries) {
    if (entry.index <= state.commit) {
      base::ensure(
          state.log.term_at(entry.index).value_or(entry.term) == entry.term,
          "a committed entry must be the same in every leader's log; if the other nodes were started from "
          "old copies of their data, do not wipe this node, because only it may have the newer entries");
      continue;
    }
    if (state.log.matches(entry.index, entry.term)) {
      continue;
    }
    auto configuration = configuration_of(entry);
    if (!configuration) {
      return false;
    }
    if (entry.index <= state.log.last()) {
      truncate_log(state, entry.index);
    }
    append_to_log(state, entry, std::move(*configuration));
  }
  return true;
}

}  // namespace

void handle(CoreState& state, const Message& message, const AppendRequest& request) {
  if (!is_well_formed(message, request)) {
    return;
  }
  follow_leader(state, message.from);
  const Index end = index_plus(request.prev_index, request.entries.size());
  // Check that the logs match at prev_index, unless that entry is committed. A committed entry matches every
  // leader's log, and may already be compacted.
  if (request.prev_index > state.commit && !state.log.matches(request.prev_index, request.prev_term)) {
    reject_append(state, message, request);
    return;
  }
  if (!append_entries(state, request)) {
    return;
  }
  const Index match = std::max(end, std::min(state.commit, state.log.last()));
  commit_up_to(state, std::min(request.commit, match));
  state.send_once_stored(message.from, AppendResponse{.match_index = match});
}

void handle(CoreState& state, const Message& message, const HeartbeatRequest& request) {
  follow_leader(state, message.from);
  // Adopt the leader's commit index. Unlike an append, a heartbeat needs no check that the logs match,
  // because its commit index is never above the index that this node has acknowledged in this term.
  if (request.commit <= state.log.last()) {
    commit_up_to(state, request.commit);
  }
  if (request.round != 0) {
    state.send(message.from, HeartbeatResponse{.round = request.round});
  }
}

void handle(CoreState& state, const Message& message, const SnapshotOffer& offer) {
  follow_leader(state, message.from);
  // If the log has the snapshot's last entry, it also has all earlier entries, and no snapshot is needed.
  if (state.log.matches(offer.point.index, offer.point.term)) {
    commit_up_to(state, offer.point.index);
  }
  if (offer.point.index <= state.commit) {
    state.send_once_stored(message.from, AppendResponse{.match_index = state.commit});
    return;
  }
  state.output.snapshot = SnapshotWanted{.from = message.from, .point = offer.point};
}

}  // namespace parley::raft
