// The leader's side of replication.h: starting a term, accepting proposals, processing responses, advancing
// the commit index, changing the membership and transferring leadership.
#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "raft/codec.h"
#include "raft/index_math.h"
#include "raft/internal/election_and_pre_vote.h"
#include "raft/internal/linearizable_reads.h"
#include "raft/internal/replication.h"
#include "raft/quorum.h"

namespace parley::raft {
namespace {

Progress* find_peer(Leader& leader, const Member& member) {
  const auto peer = std::ranges::find(leader.peers, member, &Progress::member);
  return peer == leader.peers.end() ? nullptr : &*peer;
}

const Progress* find_peer(const Leader& leader, const Member& member) {
  const auto peer = std::ranges::find(leader.peers, member, &Progress::member);
  return peer == leader.peers.end() ? nullptr : &*peer;
}

// Updates leader.peers after a configuration change. New members get a Progress that starts probing at
// `next`, and existing members keep theirs. Removed members are marked as leaving. They still get appends, so
// that they learn of their removal, but their responses are ignored.
void sync_peers(Machine& machine, Leader& leader, Index next) {
  std::vector<Progress> peers;
  for (const Member& member : all_members(machine.configuration())) {
    if (member != machine.self() && find_peer(leader, member) == nullptr) {
      peers.push_back({.member = member, .next = next, .last_heard = machine.now});
    }
  }
  for (Progress& known : leader.peers) {
    known.leaving = !is_member(machine.configuration(), known.member);
    peers.push_back(std::move(known));
  }
  std::ranges::sort(peers, std::ranges::less{}, &Progress::member);
  leader.peers = std::move(peers);
}

Index append_own(Machine& machine, Leader& leader, EntryKind kind, Payload data,
                 std::optional<Configuration> brought) {
  const Index index = machine.log.last().next();
  Entry entry{.index = index, .term = machine.term(), .kind = kind, .data = std::move(data)};
  leader.uncommitted_bytes += entry_size_bytes(entry);
  append_to_log(machine, std::move(entry), std::move(brought));
  return index;
}

Index append_configuration(Machine& machine, Leader& leader, Configuration next) {
  Payload data(encode(next));
  const Index index = append_own(machine, leader, EntryKind::configuration, std::move(data), std::move(next));
  sync_peers(machine, leader, index);
  return index;
}

bool has_uncommitted_change(const Machine& machine) {
  return machine.membership.current_index(machine.log.compaction().index) > machine.commit;
}

// Sends the commit index now, even if the caller allowed commit notices to be deferred, because some peers
// will get no further messages from this leader.
void replicate_last_words(Machine& machine) {
  const bool may_wait = std::exchange(machine.commit_news_may_wait, false);
  replicate(machine);
  machine.commit_news_may_wait = may_wait;
}

// If a leadership transfer is in progress and its target has stored the whole log, asks the target to
// campaign.
void hand_over_if_ready(Machine& machine, const Leader& leader) {
  if (!leader.transfer) return;
  const Progress* target = find_peer(leader, leader.transfer->target);
  if (target == nullptr || target->match != machine.log.last()) return;
  machine.send(target->member, TimeoutNow{.by_order = leader.transfer->by_order});
}

// Called when a configuration in which this leader is not a voter has been committed (Raft thesis 4.2.2). The
// leader sends the commit index to all peers, asks a voter that has the whole log to campaign if there is
// one, and becomes a follower.
void leave_leadership(Machine& machine, const Leader& leader) {
  replicate_last_words(machine);
  const Progress* best = nullptr;
  for (const Progress& peer : leader.peers) {
    if (!is_voter(machine.configuration(), peer.member)) continue;
    if (best == nullptr || peer.match > best->match) best = &peer;
  }
  if (best != nullptr && best->match == machine.log.last()) machine.send(best->member, TimeoutNow{});
  become_follower(machine, machine.term(), std::nullopt);
}

// Once the newest configuration is committed, drops the removed peers, and then leaves a joint configuration
// or steps down if the configuration calls for it.
void after_commit(Machine& machine, Leader& leader) {
  if (has_uncommitted_change(machine)) return;
  if (std::ranges::any_of(leader.peers, &Progress::leaving)) {
    replicate_last_words(machine);
    std::erase_if(leader.peers, [](const Progress& peer) { return peer.leaving; });
  }
  const Configuration& current = machine.configuration();
  if (is_joint(current)) {
    if (current.leaves_joint_by_itself) append_configuration(machine, leader, leave_joint(current));
  } else if (!is_voter(current, machine.self())) {
    leave_leadership(machine, leader);
  }
}

// Returns true if a majority of the proposed `voters` is active and caught up. A configuration takes effect
// as soon as it is appended, so the cluster would get stuck if it depended on voters that never respond or
// never catch up.
bool has_capable_majority(const Machine& machine, const Leader& leader, const std::vector<Member>& voters) {
  const auto capable = std::ranges::count_if(voters, [&](const Member& voter) {
    if (voter == machine.self()) return true;
    const Progress* peer = find_peer(leader, voter);
    return peer != nullptr && is_in_touch(machine, *peer) && is_caught_up(machine, *peer);
  });
  return static_cast<std::size_t>(capable) > voters.size() / 2;
}

std::unexpected<ChangeRefusal> refusal(ChangeError error, std::string why) {
  return std::unexpected(ChangeRefusal{.error = error, .why = std::move(why)});
}

}  // namespace

void start_leading(Machine& machine) {
  const auto* candidate = std::get_if<Candidate>(&machine.role);
  base::ensure(candidate != nullptr, "only a candidate wins an election");
  const bool by_order = candidate->by_order;
  Leader& leader = machine.role.emplace<Leader>();
  leader.by_order = by_order;
  leader.term_start = machine.log.last().next();
  sync_peers(machine, leader, leader.term_start);
  append_own(machine, leader, EntryKind::no_op, Payload(), std::nullopt);
}

bool is_in_touch(const Machine& machine, const Progress& peer) {
  return machine.now - peer.last_heard < machine.config.timing.election_timeout_ticks;
}

// A peer with an empty log is never caught up, however short the leader's log is, because a node without
// entry 1 does not vote.
bool is_caught_up(const Machine& machine, const Progress& peer) {
  return !peer.match.is_none() && machine.log.term_at(peer.match).has_value() &&
         machine.commit <= ahead(peer.match, machine.config.flow.max_append_entries);
}

bool quorum_is_in_touch(const Machine& machine, const Leader& leader) {
  const std::uint64_t heard = quorum_value(machine.configuration(), [&](const Member& voter) {
    if (voter == machine.self()) return machine.now;
    const Progress* peer = find_peer(leader, voter);
    return peer == nullptr ? 0 : peer->last_heard;
  });
  return machine.now - heard < machine.config.timing.election_timeout_ticks;
}

bool change_is_under_way(const Machine& machine) {
  return has_uncommitted_change(machine) || is_joint(machine.configuration());
}

bool term_has_commit(const Machine& machine, const Leader& leader) {
  return machine.commit >= leader.term_start;
}

std::expected<Index, ProposeError> propose_command(Machine& machine, Payload data) {
  Leader* leader = machine.leading();
  if (leader == nullptr) return std::unexpected(ProposeError::not_leader);
  if (leader->transfer) return std::unexpected(ProposeError::transferring);
  if (leader->uncommitted_bytes > 0 && leader->uncommitted_bytes + data.size_bytes() + kEntryOverheadBytes >
                                           machine.config.flow.max_uncommitted_bytes) {
    return std::unexpected(ProposeError::overloaded);
  }
  return append_own(machine, *leader, EntryKind::command, std::move(data), std::nullopt);
}

std::expected<Index, ProposeError> propose_no_op(Machine& machine) {
  Leader* leader = machine.leading();
  if (leader == nullptr) return std::unexpected(ProposeError::not_leader);
  if (leader->transfer) return std::unexpected(ProposeError::transferring);
  return append_own(machine, *leader, EntryKind::no_op, Payload(), std::nullopt);
}

std::expected<Index, ChangeRefusal> propose_change(Machine& machine, const Configuration& target) {
  Leader* leader = machine.leading();
  if (leader == nullptr) return refusal(ChangeError::not_leader, "this node does not lead");
  if (leader->transfer) return refusal(ChangeError::transferring, "leadership is being transferred");
  // A change proposed before the term's first commit could conflict with an uncommitted change of an earlier
  // leader (Ongaro, raft-dev mailing list, 2015).
  if (!term_has_commit(machine, *leader)) {
    return refusal(ChangeError::term_without_commit, "no entry of this term is committed yet");
  }
  if (has_uncommitted_change(machine)) {
    return refusal(ChangeError::change_under_way, "another change is under way");
  }
  auto next = next_configuration(machine.configuration(), target);
  if (!next) return refusal(ChangeError::invalid, next.error());
  if (target.voters != machine.configuration().voters &&
      !has_capable_majority(machine, *leader, target.voters)) {
    return refusal(ChangeError::lacks_majority,
                   "too few of the new voters are in touch and have caught up: nobody could lead them");
  }
  return append_configuration(machine, *leader, std::move(*next));
}

void transfer(Machine& machine, const Member& target, bool by_order) {
  Leader* leader = machine.leading();
  if (leader == nullptr || target == machine.self() || !is_voter(machine.configuration(), target)) return;
  if (leader->transfer && leader->transfer->target == target) {
    leader->transfer->by_order = leader->transfer->by_order || by_order;
    return;
  }
  leader->transfer = Transfer{.target = target, .started_at = machine.now, .by_order = by_order};
  hand_over_if_ready(machine, *leader);
}

void advance_commit(Machine& machine) {
  Leader* leader = machine.leading();
  if (leader == nullptr) return;
  const Index reached(quorum_value(machine.configuration(), [&](const Member& voter) {
    if (voter == machine.self()) return machine.log.stored().value();
    const Progress* peer = find_peer(*leader, voter);
    return peer == nullptr ? 0 : peer->match.value();
  }));
  // A leader commits by counting replicas only for entries of its own term. Earlier entries are committed
  // together with those (Raft thesis 3.6.2, figure 3.7).
  if (reached <= machine.commit || reached < leader->term_start) return;
  for (Index at = std::max(machine.commit.next(), leader->term_start); at <= reached; at = at.next()) {
    leader->uncommitted_bytes -= entry_size_bytes(*machine.log.cached(at));
  }
  commit_up_to(machine, reached);
  after_commit(machine, *leader);
}

void tick_leader(Machine& machine) {
  Leader& leader = *machine.leading();
  if (!quorum_is_in_touch(machine, leader)) {
    become_follower(machine, machine.term(), std::nullopt);
    return;
  }
  const TimingConfig& timing = machine.config.timing;
  if (leader.transfer && machine.now - leader.transfer->started_at >= timing.election_timeout_ticks) {
    leader.transfer.reset();
  }
  if (++leader.heartbeat_elapsed < timing.heartbeat_ticks) return;
  leader.heartbeat_elapsed = 0;
  for (Progress& peer : leader.peers) peer.heartbeat_leaves(leader.round + 1);
  start_heartbeat_round(machine, leader);
  hand_over_if_ready(machine, leader);
}

void handle(Machine& machine, const Message& message, const AppendResponse& response) {
  Leader* leader = machine.leading();
  Progress* peer = leader == nullptr ? nullptr : find_peer(*leader, message.from);
  if (peer == nullptr) return;
  peer->last_heard = machine.now;
  if (response.rejected) {
    if (peer->state == ProgressState::snapshot) return;
    const Index hint = machine.log.last_with_term_at_most(response.hint_index, response.hint_term);
    peer->reject(response.rejected_prev, std::min(hint, response.hint_index).next());
    return;
  }
  if (response.match_index > machine.log.last()) return;
  const bool news = peer->acknowledge(response.match_index);
  if (peer->state == ProgressState::probe ||
      (peer->state == ProgressState::snapshot && peer->match >= machine.log.compaction().index)) {
    peer->become_replicate();
  }
  if (!news) return;
  if (leader->transfer && leader->transfer->target == message.from) hand_over_if_ready(machine, *leader);
  advance_commit(machine);
}

void handle(Machine& machine, const Message& message, const HeartbeatResponse& response) {
  Leader* leader = machine.leading();
  Progress* peer = leader == nullptr ? nullptr : find_peer(*leader, message.from);
  if (peer == nullptr || response.round > leader->round) return;
  peer->last_heard = machine.now;
  if (response.round <= peer->acked_round) return;
  peer->acked_round = response.round;
  peer->heartbeat_answered(response.round);
  release_confirmed_reads(machine);
}

}  // namespace parley::raft
