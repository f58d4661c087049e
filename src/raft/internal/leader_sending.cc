// The part of replication.h that decides which messages a leader sends to each peer: appends, snapshot
// offers, heartbeats and commit notices.
#include <algorithm>
#include <numeric>
#include <utility>

#include "raft/index_math.h"
#include "raft/internal/linearizable_reads.h"
#include "raft/internal/replication.h"

namespace parley::raft {
namespace {

std::size_t total_size_bytes(const std::vector<Entry>& entries) {
  return std::accumulate(entries.begin(), entries.end(), std::size_t{0},
                         [](std::size_t sum, const Entry& entry) { return sum + entry_size_bytes(entry); });
}

// Sends `entries`, which start at peer.next. `prev_term` is the term of the entry before peer.next.
void send_append(CoreState& state, Progress& peer, Term prev_term, std::vector<Entry> entries) {
  const Index prev = previous_index(peer.next);
  const Index end = index_plus(prev, entries.size());
  if (!entries.empty() || peer.state == ProgressState::probe) {
    peer.sent(end, total_size_bytes(entries));
  }
  peer.sent_commit = std::max(peer.sent_commit, std::min(state.commit, end));
  peer.wants_empty_append = false;
  state.send(
      peer.member,
      AppendRequest{
          .prev_index = prev, .prev_term = prev_term, .commit = state.commit, .entries = std::move(entries)});
}

void offer_snapshot(CoreState& state, Progress& peer) {
  if (peer.state != ProgressState::snapshot) {
    peer.become_snapshot(state.log.compaction().index);
  }
  if (peer.offered) {
    return;
  }
  peer.offered = true;
  CompactionPoint point = state.log.compaction();
  point.state_file.clear();  // The file name has no meaning on another node.
  state.send(peer.member, SnapshotOffer{.point = std::move(point)});
}

void request_fetch(CoreState& state, Progress& peer) {
  if (peer.fetching || peer.fetch_not_before > state.now) {
    return;
  }
  peer.fetching = true;
  state.output.fetches.push_back(
      {.peer = peer.member, .first = peer.next, .max_size_bytes = state.config.flow.max_append_size_bytes});
}

// Sends as many appends as flow control allows. Entries that have left the cache are requested from disk. If
// they are compacted, the peer is offered a snapshot.
void send_appends(CoreState& state, Progress& peer) {
  const FlowConfig& flow = state.config.flow;
  while (!peer.fetching && peer.may_send(flow)) {
    const bool has_unsent_entries = peer.next <= state.log.last();
    if (!has_unsent_entries && peer.state != ProgressState::probe) {
      return;
    }
    const std::optional<Term> prev_term = state.log.term_at(previous_index(peer.next));
    if (!prev_term) {
      offer_snapshot(state, peer);
      return;
    }
    std::vector<Entry> entries =
        state.log.slice(peer.next, state.log.last(), flow.max_append_entries, flow.max_append_size_bytes);
    if (has_unsent_entries && entries.empty()) {
      request_fetch(state, peer);
      return;
    }
    send_append(state, peer, *prev_term, std::move(entries));
  }
}

// Sends a new commit index without waiting for the next periodic heartbeat, because the follower needs the
// index to apply entries and to serve reads. Does nothing while `state.may_defer_commit_notice` is set. The
// message depends on what the follower has acknowledged:
//   - If newly committed entries were pipelined to the follower and are still unacknowledged, this schedules
//     an empty append to carry the commit index. A heartbeat would not do, because it must not carry a commit
//     index above the acknowledged index.
//   - Otherwise it sends a *commit notice*: a heartbeat with `round` set to 0, which needs no response. The
//     notice carries the highest index that is both committed and acknowledged. Nothing is sent if that index
//     was sent before.
void send_commit_notice(CoreState& state, Progress& peer) {
  if (state.may_defer_commit_notice) {
    return;
  }
  const Index sent = previous_index(peer.next);
  if (peer.state == ProgressState::replicate && peer.match < std::min(state.commit, sent) &&
      std::min(state.commit, sent) > peer.sent_commit) {
    peer.wants_empty_append = true;
    return;
  }
  const Index commit = std::min(state.commit, peer.match);
  if (commit <= peer.sent_commit) {
    return;
  }
  peer.sent_commit = commit;
  state.send(peer.member, HeartbeatRequest{.commit = commit, .round = 0});
}

// Sends an append without entries, even if the in-flight window is full. Every append must name the term of
// the entry before peer.next. If compaction has removed that term, this offers a snapshot instead.
void send_empty_append(CoreState& state, Progress& peer) {
  peer.wants_empty_append = false;
  if (const std::optional<Term> prev_term = state.log.term_at(previous_index(peer.next)); prev_term) {
    send_append(state, peer, *prev_term, {});
  } else {
    offer_snapshot(state, peer);
  }
}

}  // namespace

std::optional<Index> needed_after_snapshot(const CoreState& state) {
  std::optional<Index> needed;
  const Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return needed;
  }
  for (const Progress& peer : leader->peers) {
    if (peer.state != ProgressState::snapshot || !is_recently_active(state, peer)) {
      continue;
    }
    needed = std::min(needed.value_or(peer.offered_point), peer.offered_point);
  }
  return needed;
}

void start_heartbeat_round(CoreState& state, Leader& leader) {
  ++leader.round;
  if (term_has_commit(state, leader)) {
    leader.reads.start_round(leader.round, state.commit);
  }
  for (Progress& peer : leader.peers) {
    const Index commit = std::min(state.commit, peer.match);
    peer.sent_commit = std::max(peer.sent_commit, commit);
    state.send(peer.member, HeartbeatRequest{.commit = commit, .round = leader.round});
  }
  release_confirmed_reads(state);
}

void replicate(CoreState& state) {
  Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return;
  }
  if (term_has_commit(state, *leader) && leader->reads.wants_round()) {
    start_heartbeat_round(state, *leader);
  }
  for (Progress& peer : leader->peers) {
    if (peer.state == ProgressState::snapshot) {
      offer_snapshot(state, peer);
    }
    send_appends(state, peer);
    send_commit_notice(state, peer);
    if (peer.wants_empty_append) {
      send_empty_append(state, peer);
    }
  }
  if (term_has_commit(state, *leader) && leader->reads.wants_round()) {
    start_heartbeat_round(state, *leader);
  }
}

void send_fetched(CoreState& state, const FetchRequest& request, std::vector<Entry> entries) {
  Leader* leader = state.as_leader();
  if (leader == nullptr) {
    return;
  }
  const auto peer = std::ranges::find(leader->peers, request.peer, &Progress::member);
  if (peer == leader->peers.end() || !peer->fetching) {
    return;
  }
  peer->fetching = false;
  if (peer->next != request.first || !peer->may_send(state.config.flow)) {
    return;
  }
  const std::optional<Term> prev_term = state.log.term_at(previous_index(peer->next));
  // The log was compacted while the entries were being read. The next Output offers the peer a snapshot.
  if (!prev_term) {
    return;
  }
  if (entries.empty()) {
    peer->fetch_not_before = state.now + 1;
    return;
  }
  if (entries.size() > state.config.flow.max_append_entries) {
    entries.resize(state.config.flow.max_append_entries);
  }
  send_append(state, *peer, *prev_term, std::move(entries));
}

}  // namespace parley::raft
