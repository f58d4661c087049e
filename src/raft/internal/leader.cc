// The leader's side of replication.h: starting a term, accepting proposals, processing responses, advancing
// the commit index and changing the membership.
#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "raft/codec.h"
#include "raft/index_math.h"
#include "raft/internal/election_and_pre_vote.h"
#include "raft/internal/leadership_transfer.h"
#include "raft/internal/linearizable_reads.h"
#include "raft/internal/replication.h"
#include "raft/quorum.h"

namespace parley::raft {
namespace {

// Updates leader.peers after a configuration change. New members get a Progress that starts probing at
// `next`, and existing members keep theirs. Removed members are marked as leaving. They still get appends, so
// that they learn of their removal, but their responses are ignored.
void update_peers(CoreState& state, Leader& leader, Index next) {
  std::vector<Progress> peers;
  for (const Member& member : all_members(state.configuration())) {
    if (member != state.self() && find_peer(leader, member) == nullptr) {
      peers.push_back({.member = member, .next = next, .last_heard = state.now});
    }
  }
  for (Progress& known : leader.peers) {
    known.leaving = !is_member(state.configuration(), known.member);
    peers.push_back(std::move(known));
  }
  std::ranges::sort(peers, std::ranges::less{}, &Progress::member);
  leader.peers = std::move(peers);
}

Index append_as_leader(CoreState& state, Leader& leader, EntryKind kind, Payload data,
                       std::optional<Configuration> configuration) {
  const Index index = state.log.last().next();
  Entry entry{.index = index, .term = state.term(), .kind = kind, .data = std::move(data)};
  leader.uncommitted_bytes += entry_size_bytes(entry);
  append_to_log(state, std::move(entry), std::move(configuration));
  return index;
}

Index append_configuration(CoreState& state, Leader& leader, Configuration next) {
  Payload data(encode(next));
  const Index index =
      append_as_leader(state, leader, EntryKind::configuration, std::move(data), std::move(next));
  update_peers(state, leader, index);
  return index;
}

bool has_uncommitted_change(const CoreState& state) {
  return state.membership.current_index(state.log.compaction().index) > state.commit;
}

// Sends the commit index now, even if the Core's owner has allowed that to be deferred (see
// Core::may_defer_commit_notice()). This function is used just before the leader drops removed peers or steps
// down, after which no later message could carry the commit index to those peers.
void replicate_with_commit_notice(CoreState& state) {
  const bool may_wait = std::exchange(state.may_defer_commit_notice, false);
  replicate(state);
  state.may_defer_commit_notice = may_wait;
}

// Called when a configuration in which this leader is not a voter has been committed (Raft thesis 4.2.2). The
// leader sends the commit index to all peers. If a voter has the whole log, the leader asks that voter to
// campaign. The leader then becomes a follower.
void step_down_after_removal(CoreState& state, const Leader& leader) {
  replicate_with_commit_notice(state);
  hand_over_without_waiting(state, leader);
  become_follower(state, state.term(), std::nullopt);
}

// Once the newest configuration is committed, drops the removed peers. Then, if the configuration is joint
// and has `leaves_joint_by_itself` set, appends the configuration that ends the joint phase. If the
// configuration is not joint and this node is no longer a voter, steps down.
void after_commit(CoreState& state, Leader& leader) {
  if (has_uncommitted_change(state)) {
    return;
  }
  if (std::ranges::any_of(leader.peers, &Progress::leaving)) {
    replicate_with_commit_notice(state);
    std::erase_if(leader.peers, [](const Progress& peer) { return peer.leaving; });
  }
  const Configuration& current = state.configuration();
  if (is_joint(current)) {
    if (current.leaves_joint_by_itself) {
      append_configuration(state, leader, leave_joint(current));
    }
  } else if (!is_voter(current, state.self())) {
    step_down_after_removal(state, leader);
  }
}

// Returns true if a majority of the proposed `voters` is active and caught up. A configuration takes effect
// as soon as it is appended, so the cluster would get stuck if it depended on voters that never respond or
// never catch up.
bool has_healthy_majority(const CoreState& state, const Leader& leader, const std::vector<Member>& voters) {
  const auto healthy = std::ranges::count_if(voters, [&](const Member& voter) {
    if (voter == state.self()) {
      return true;
    }
    const Progress* peer = find_peer(leader, voter);
    return peer != nullptr && is_recently_active(state, *peer) && is_caught_up(state, *peer);
  });
  return static_cast<std::size_t>(healthy) > voters.size() / 2;
}

std::unexpected<ChangeRefusal> refusal(ChangeError error, std::string reason) {
  return std::unexpected(ChangeRefusal{.error = error, .why = std::move(reason)});
}

}  // namespace

Progress* find_peer(Leader& leader, const Member& member) {
  const auto peer = std::ranges::find(leader.peers, member, &Progress::member);
  return peer == leader.peers.end() ? nullptr : &*peer;
}

const Progress* find_peer(const Leader& leader, const Member& member) {
  const auto peer = std::ranges::find(leader.peers, member, &Progress::member);
  return peer == leader.peers.end() ? nullptr : &*peer;
}

void become_leader(CoreState& state) {
  const auto* candidate = std::get_if<Candidate>(&state.role);
  base::ensure(candidate != nullptr, "only a candidate may become leader");
  const bool by_operator = candidate->by_operator;
  Leader& leader = state.role.emplace<Leader>();
  leader.by_operator = by_operator;
  leader.term_start = state.log.last().next();
  update_peers(state, leader, leader.term_start);
  append_as_leader(state, leader, EntryKind::no_op, Payload(), std::nullopt);
}

bool is_recently_active(const CoreState& state, const Progress& peer) {
  return state.now - peer.last_heard < state.config.timing.election_timeout_ticks;
}

// Returns true if the peer is at most max_append_entries behind the commit index, and needs no snapshot. A
// peer with an empty log is never caught up, however short the leader's log is, because a node without entry
// 1 does not vote.
bool is_caught_up(const CoreState& state, const Progress& peer) {
  return !peer.match.is_none() && state.log.term_at(peer.match).has_value() &&
         state.commit <= index_plus(peer.match, state.config.flow.max_append_entries);
}

bool is_quorum_active(const CoreState& state, const Leader& leader) {
  const std::uint64_t quorum_last_heard = quorum_value(state.configuration(), [&](const Member& voter) {
    if (voter == state.self()) {
      return state.now;
    }
    const Progress* peer = find_peer(leader, voter);
    return peer == nullptr ? 0 : peer->last_heard;
  });
  return state.now - quorum_last_heard < state.config.timing.election_timeout_ticks;
}

bool is_change_in_progress(const CoreState& state) {
  return has_uncommitted_change(state) || is_joint(state.configuration());
}

bool term_has_commit(const CoreState& state, const Leader& leader) {
  return state.commit >= leader.term_start;
}

std::expected<Index, ProposeError> propose_command(CoreState& state, Payload data) {
  Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return std::unexpected(ProposeError::not_leader);
  }
  if (leader->transfer) {
    return std::unexpected(ProposeError::transferring);
  }
  if (leader->uncommitted_bytes > 0 && leader->uncommitted_bytes + data.size_bytes() + kEntryOverheadBytes >
                                           state.config.flow.max_uncommitted_bytes) {
    return std::unexpected(ProposeError::overloaded);
  }
  return append_as_leader(state, *leader, EntryKind::command, std::move(data), std::nullopt);
}

std::expected<Index, ProposeError> propose_no_op(CoreState& state) {
  Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return std::unexpected(ProposeError::not_leader);
  }
  if (leader->transfer) {
    return std::unexpected(ProposeError::transferring);
  }
  return append_as_leader(state, *leader, EntryKind::no_op, Payload(), std::nullopt);
}

std::expected<Index, ChangeRefusal> propose_change(CoreState& state, const Configuration& target) {
  Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return refusal(ChangeError::not_leader, "this node does not lead");
  }
  if (leader->transfer) {
    return refusal(ChangeError::transferring, "leadership is being transferred");
  }
  // A change proposed before the term's first commit could conflict with an uncommitted change of an earlier
  // leader (Ongaro, raft-dev mailing list, 2015).
  if (!term_has_commit(state, *leader)) {
    return refusal(ChangeError::term_without_commit, "no entry of this term is committed yet");
  }
  if (has_uncommitted_change(state)) {
    return refusal(ChangeError::change_under_way, "another change is under way");
  }
  auto next = next_configuration(state.configuration(), target);
  if (!next) {
    return refusal(ChangeError::invalid, next.error());
  }
  if (target.voters != state.configuration().voters && !has_healthy_majority(state, *leader, target.voters)) {
    return refusal(ChangeError::lacks_majority,
                   "too few of the new voters are responding and caught up to form a majority");
  }
  return append_configuration(state, *leader, std::move(*next));
}

void advance_commit(CoreState& state) {
  Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return;
  }
  const Index reached(quorum_value(state.configuration(), [&](const Member& voter) {
    if (voter == state.self()) {
      return state.log.stored().value();
    }
    const Progress* peer = find_peer(*leader, voter);
    return peer == nullptr ? 0 : peer->match.value();
  }));
  // A leader commits by counting replicas only for entries of its own term. Earlier entries are committed
  // together with those (Raft thesis 3.6.2, figure 3.7).
  if (reached <= state.commit || reached < leader->term_start) {
    return;
  }
  for (Index at = std::max(state.commit.next(), leader->term_start); at <= reached; at = at.next()) {
    leader->uncommitted_bytes -= entry_size_bytes(*state.log.cached(at));
  }
  commit_up_to(state, reached);
  after_commit(state, *leader);
}

void tick_leader(CoreState& state) {
  Leader& leader = *state.as_leader();
  if (!is_quorum_active(state, leader)) {
    become_follower(state, state.term(), std::nullopt);
    return;
  }
  expire_transfer(state, leader);
  if (++leader.heartbeat_elapsed < state.config.timing.heartbeat_ticks) {
    return;
  }
  leader.heartbeat_elapsed = 0;
  for (Progress& peer : leader.peers) {
    peer.heartbeat_leaves(leader.round + 1);
  }
  start_heartbeat_round(state, leader);
  send_timeout_now_if_ready(state, leader);
}

void handle(CoreState& state, const Message& message, const AppendResponse& response) {
  Leader* leader = state.as_leader();
  Progress* peer = leader == nullptr ? nullptr : find_peer(*leader, message.from);
  if (peer == nullptr) {
    return;
  }
  peer->last_heard = state.now;
  if (response.rejected) {
    if (peer->state == ProgressState::snapshot) {
      return;
    }
    const Index hint = state.log.last_with_term_at_most(response.hint_index, response.hint_term);
    peer->reject(response.rejected_prev, std::min(hint, response.hint_index).next());
    return;
  }
  if (response.match_index > state.log.last()) {
    return;
  }
  const bool has_advanced = peer->acknowledge(response.match_index);
  if (peer->state == ProgressState::probe ||
      (peer->state == ProgressState::snapshot && peer->match >= state.log.compaction().index)) {
    peer->become_replicate();
  }
  if (!has_advanced) {
    return;
  }
  if (leader->transfer && leader->transfer->target == message.from) {
    send_timeout_now_if_ready(state, *leader);
  }
  advance_commit(state);
}

void handle(CoreState& state, const Message& message, const HeartbeatResponse& response) {
  Leader* leader = state.as_leader();
  Progress* peer = leader == nullptr ? nullptr : find_peer(*leader, message.from);
  if (peer == nullptr || response.round > leader->round) {
    return;
  }
  peer->last_heard = state.now;
  if (response.round <= peer->acked_round) {
    return;
  }
  peer->acked_round = response.round;
  peer->heartbeat_answered(response.round);
  release_confirmed_reads(state);
}

}  // namespace parley::raft
