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
void follow(Machine& machine, const Member& leader) {
  base::ensure(machine.leading() == nullptr, "a term has one leader");
  auto* follower = std::get_if<Follower>(&machine.role);
  if (follower == nullptr || !follower->leader) {
    become_follower(machine, machine.term(), leader);
    return;
  }
  base::ensure(*follower->leader == leader, "a term has one leader");
  follower->last_leader_contact = machine.now;
  machine.election_elapsed = 0;
}

// Returns true if the entries have consecutive indexes, and their terms neither decrease nor exceed the
// sender's term.
bool is_well_formed(const Message& message, const AppendRequest& request) {
  Index index = request.prev_index;
  Term term = request.prev_term;
  for (const Entry& entry : request.entries) {
    if (entry.index != index.next() || entry.term < term) return false;
    index = entry.index;
    term = entry.term;
  }
  return term <= message.term;
}

void reject(Machine& machine, const Message& message, const AppendRequest& request) {
  const Index hint =
      machine.log.last_with_term_at_most(std::min(request.prev_index, machine.log.last()), request.prev_term);
  machine.send(message.from, AppendResponse{.rejected = true,
                                            .rejected_prev = request.prev_index,
                                            .hint_index = hint,
                                            .hint_term = machine.log.term_at(hint).value_or(Term())});
}

// Appends the entries that the log does not have yet, and overwrites conflicting ones. Returns false if an
// entry holds an invalid configuration. That entry and all later ones are then not appended.
bool take_entries(Machine& machine, const AppendRequest& request) {
  for (const Entry& entry : request.entries) {
    if (entry.index <= machine.commit) {
      base::ensure(machine.log.term_at(entry.index).value_or(entry.term) == entry.term,
                   "a committed entry is the same in every leader's log");
      continue;
    }
    if (machine.log.matches(entry.index, entry.term)) continue;
    auto brought = configuration_of(entry);
    if (!brought) return false;
    if (entry.index <= machine.log.last()) truncate_log(machine, entry.index);
    append_to_log(machine, entry, std::move(*brought));
  }
  return true;
}

}  // namespace

void handle(Machine& machine, const Message& message, const AppendRequest& request) {
  if (!is_well_formed(message, request)) return;
  follow(machine, message.from);
  const Index end = ahead(request.prev_index, request.entries.size());
  // Committed entries match every leader's log, so they need no check and may already be compacted.
  if (request.prev_index > machine.commit && !machine.log.matches(request.prev_index, request.prev_term)) {
    reject(machine, message, request);
    return;
  }
  if (!take_entries(machine, request)) return;
  const Index match = std::max(end, std::min(machine.commit, machine.log.last()));
  commit_up_to(machine, std::min(request.commit, match));
  machine.send_once_stored(message.from, AppendResponse{.match_index = match});
}

void handle(Machine& machine, const Message& message, const HeartbeatRequest& request) {
  follow(machine, message.from);
  // This is safe without a log check, because the leader never sends a commit index above the index that this
  // node has acknowledged in this term.
  if (request.commit <= machine.log.last()) commit_up_to(machine, request.commit);
  if (request.round != 0) machine.send(message.from, HeartbeatResponse{.round = request.round});
}

void handle(Machine& machine, const Message& message, const SnapshotOffer& offer) {
  follow(machine, message.from);
  // If the log has the snapshot's last entry, it also has all earlier entries, and no snapshot is needed.
  if (machine.log.matches(offer.point.index, offer.point.term)) commit_up_to(machine, offer.point.index);
  if (offer.point.index <= machine.commit) {
    machine.send_once_stored(message.from, AppendResponse{.match_index = machine.commit});
    return;
  }
  machine.out.snapshot = SnapshotWanted{.from = message.from, .point = offer.point};
}

}  // namespace parley::raft
