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

std::size_t size_of(const std::vector<Entry>& entries) {
  return std::accumulate(entries.begin(), entries.end(), std::size_t{0},
                         [](std::size_t sum, const Entry& entry) { return sum + entry_size_bytes(entry); });
}

// Sends `entries`, which start at peer.next. `prev_term` is the term of the entry before peer.next.
void send_append(Machine& machine, Progress& peer, Term prev_term, std::vector<Entry> entries) {
  const Index prev = before(peer.next);
  const Index end = ahead(prev, entries.size());
  if (!entries.empty() || peer.state == ProgressState::probe) peer.sent(end, size_of(entries));
  peer.sent_commit = std::max(peer.sent_commit, std::min(machine.commit, end));
  peer.wants_empty_append = false;
  machine.send(peer.member, AppendRequest{.prev_index = prev,
                                          .prev_term = prev_term,
                                          .commit = machine.commit,
                                          .entries = std::move(entries)});
}

void offer_snapshot(Machine& machine, Progress& peer) {
  if (peer.state != ProgressState::snapshot) peer.become_snapshot(machine.log.compaction().index);
  if (peer.offered) return;
  peer.offered = true;
  CompactionPoint point = machine.log.compaction();
  point.state_file.clear();  // The file name has no meaning on another node.
  machine.send(peer.member, SnapshotOffer{.point = std::move(point)});
}

void fetch_for(Machine& machine, Progress& peer) {
  if (peer.fetching || peer.fetch_not_before > machine.now) return;
  peer.fetching = true;
  machine.out.fetches.push_back(
      {.peer = peer.member, .first = peer.next, .max_size_bytes = machine.config.flow.max_append_size_bytes});
}

// Sends as many appends as flow control allows. Entries that have left the cache are requested from disk. If
// they are compacted, the peer is offered a snapshot.
void send_appends(Machine& machine, Progress& peer) {
  const FlowConfig& flow = machine.config.flow;
  while (!peer.fetching && peer.may_send(flow)) {
    const bool has_news = peer.next <= machine.log.last();
    if (!has_news && peer.state != ProgressState::probe) return;
    const std::optional<Term> prev_term = machine.log.term_at(before(peer.next));
    if (!prev_term) {
      offer_snapshot(machine, peer);
      return;
    }
    std::vector<Entry> entries =
        machine.log.slice(peer.next, machine.log.last(), flow.max_append_entries, flow.max_append_size_bytes);
    if (has_news && entries.empty()) {
      fetch_for(machine, peer);
      return;
    }
    send_append(machine, peer, *prev_term, std::move(entries));
  }
}

// Sends a new commit index without waiting for the next heartbeat, because the follower needs it to apply
// entries and to serve reads. If the follower has acknowledged the committed entries, a heartbeat of round 0
// is enough. A heartbeat may not name an unacknowledged index, so if acknowledgements are outstanding, this
// schedules an empty append instead.
void tell_commit(Machine& machine, Progress& peer) {
  if (machine.commit_news_may_wait) return;
  const Index sent = before(peer.next);
  if (peer.state == ProgressState::replicate && peer.match < std::min(machine.commit, sent) &&
      std::min(machine.commit, sent) > peer.sent_commit) {
    peer.wants_empty_append = true;
    return;
  }
  const Index news = std::min(machine.commit, peer.match);
  if (news <= peer.sent_commit) return;
  peer.sent_commit = news;
  machine.send(peer.member, HeartbeatRequest{.commit = news, .round = 0});
}

// Sends an append without entries, even if the in-flight window is full. If the last entry that was sent has
// since been compacted, offers a snapshot instead, because the leader could not resend that entry if it was
// lost.
void ask(Machine& machine, Progress& peer) {
  peer.wants_empty_append = false;
  if (const std::optional<Term> prev_term = machine.log.term_at(before(peer.next)); prev_term) {
    send_append(machine, peer, *prev_term, {});
  } else {
    offer_snapshot(machine, peer);
  }
}

}  // namespace

std::optional<Index> needed_after_snapshot(const Machine& machine) {
  std::optional<Index> needed;
  const Leader* leader = machine.leading();
  if (leader == nullptr) return needed;
  for (const Progress& peer : leader->peers) {
    if (peer.state != ProgressState::snapshot || !is_in_touch(machine, peer)) continue;
    needed = std::min(needed.value_or(peer.offered_point), peer.offered_point);
  }
  return needed;
}

void start_heartbeat_round(Machine& machine, Leader& leader) {
  ++leader.round;
  if (term_has_commit(machine, leader)) leader.reads.start_round(leader.round, machine.commit);
  for (Progress& peer : leader.peers) {
    const Index commit = std::min(machine.commit, peer.match);
    peer.sent_commit = std::max(peer.sent_commit, commit);
    machine.send(peer.member, HeartbeatRequest{.commit = commit, .round = leader.round});
  }
  release_confirmed_reads(machine);
}

void replicate(Machine& machine) {
  Leader* leader = machine.leading();
  if (leader == nullptr) return;
  if (term_has_commit(machine, *leader) && leader->reads.wants_round()) {
    start_heartbeat_round(machine, *leader);
  }
  for (Progress& peer : leader->peers) {
    if (peer.state == ProgressState::snapshot) offer_snapshot(machine, peer);
    send_appends(machine, peer);
    tell_commit(machine, peer);
    if (peer.wants_empty_append) ask(machine, peer);
  }
  if (term_has_commit(machine, *leader) && leader->reads.wants_round()) {
    start_heartbeat_round(machine, *leader);
  }
}

void send_fetched(Machine& machine, const FetchRequest& request, std::vector<Entry> entries) {
  Leader* leader = machine.leading();
  if (leader == nullptr) return;
  const auto peer = std::ranges::find(leader->peers, request.peer, &Progress::member);
  if (peer == leader->peers.end() || !peer->fetching) return;
  peer->fetching = false;
  if (peer->next != request.first || !peer->may_send(machine.config.flow)) return;
  const std::optional<Term> prev_term = machine.log.term_at(before(peer->next));
  if (!prev_term) return;  // Compacted since the request. The next Output offers a snapshot.
  if (entries.empty()) {
    peer->fetch_not_before = machine.now + 1;
    return;
  }
  if (entries.size() > machine.config.flow.max_append_entries) {
    entries.resize(machine.config.flow.max_append_entries);
  }
  send_append(machine, *peer, *prev_term, std::move(entries));
}

}  // namespace parley::raft
