#include "raft/diagnostics/invariants.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "raft/index_math.h"
#include "raft/internal/core_state.h"

namespace parley::raft {
namespace {

class Checker {
 public:
  void expect(bool holds, std::string_view rule) {
    if (!holds) {
      broken_.emplace_back(rule);
    }
  }
  [[nodiscard]] std::vector<std::string> broken() && { return std::move(broken_); }

 private:
  std::vector<std::string> broken_;
};

void check_log(Checker& checker, const CoreState& state) {
  const Log& log = state.log;
  checker.expect(
      log.compaction().index <= log.stored() && log.stored() <= log.handed() && log.handed() <= log.last(),
      "1: compaction <= stored <= handed <= last");
  checker.expect(log.first_cached() <= log.stored().next(),
                 "2: entries that are not stored yet must be cached");
  for (std::size_t i = 1; i < log.terms().size(); ++i) {
    checker.expect(
        log.terms()[i - 1].first < log.terms()[i].first && log.terms()[i - 1].term < log.terms()[i].term,
        "3: terms must increase along the log");
  }
  for (Index at = log.first_cached(); at <= log.last(); at = at.next()) {
    const Entry* entry = log.cached(at);
    checker.expect(entry != nullptr && entry->index == at && log.matches(at, entry->term),
                   "2: a cached entry must have the index and term that the log records");
  }
  checker.expect(state.term() >= log.last_term(),
                 "4: the current term must be at least the last entry's term");
  checker.expect(state.membership.current_index(log.compaction().index) <= log.last(),
                 "5: the current configuration must come from the log");
}

void check_commit(Checker& checker, const CoreState& state) {
  const UnappliedEntries& unapplied = state.unapplied;
  checker.expect(state.commit <= state.log.last(), "6: commit <= last");
  checker.expect(
      unapplied.last_delivered() <= std::min(state.commit, state.log.stored()) || unapplied.sizes.empty(),
      "7: only committed and locally stored entries may be delivered");
  checker.expect(state.log.compaction().index <= unapplied.applied,
                 "8: only applied entries may be compacted");
}

void check_peer(Checker& checker, const CoreState& state, const Progress& peer) {
  checker.expect(peer.match < peer.next, "9: match < next");
  checker.expect(peer.match <= state.log.last() && previous_index(peer.next) <= state.log.last(),
                 "9: a peer's progress must lie within the log");
  checker.expect(peer.state == ProgressState::replicate || peer.window.count() == 0,
                 "9: only a replicating peer may have appends in flight");
  checker.expect(peer.window.count() <= state.config.flow.max_inflight_appends,
                 "9: appends in flight must not exceed max_inflight_appends");
  checker.expect(peer.sent_commit <= state.commit,
                 "9: the commit index sent to a peer must not exceed the leader's");
}

void check_leader(Checker& checker, const CoreState& state, const Leader& leader) {
  checker.expect(state.hard_state.voted_for == state.self(), "10: a leader must have voted for itself");
  checker.expect(state.hard_state == state.handed_hard_state,
                 "10: a leader's vote must have been passed to storage");
  checker.expect(
      leader.term_start <= state.log.compaction().index || state.log.matches(leader.term_start, state.term()),
      "11: a leader's log must contain its no-op entry");
  checker.expect(state.log.last_term() == state.term(),
                 "11: a leader's last entry must be of the current term");
  std::vector<Member> expected = all_members(state.configuration());
  std::erase(expected, state.self());
  std::vector<Member> known;
  for (const Progress& peer : leader.peers) {
    if (!peer.leaving) {
      known.push_back(peer.member);
    }
    checker.expect(peer.leaving != is_member(state.configuration(), peer.member),
                   "12: a peer must be marked as leaving exactly if it is not in the configuration");
  }
  checker.expect(expected == known, "12: a leader must track the progress of each other member exactly once");
  for (const Progress& peer : leader.peers) {
    check_peer(checker, state, peer);
  }
  std::size_t uncommitted_bytes = 0;
  for (Index at = std::max(state.commit.next(), leader.term_start); at <= state.log.last(); at = at.next()) {
    const Entry* entry = state.log.cached(at);
    checker.expect(entry != nullptr, "2: uncommitted entries of this term must be cached");
    if (entry != nullptr) {
      uncommitted_bytes += entry_size_bytes(*entry);
    }
  }
  checker.expect(uncommitted_bytes == leader.uncommitted_bytes,
                 "13: uncommitted_bytes must equal the size of the uncommitted entries");
}

}  // namespace

std::vector<std::string> broken_invariants(const Core& core) {
  const CoreState& state = core.machine();
  Checker checker;
  check_log(checker, state);
  check_commit(checker, state);
  if (const Leader* leader = state.as_leader(); leader != nullptr) {
    check_leader(checker, state, *leader);
  }
  if (std::holds_alternative<Candidate>(state.role)) {
    checker.expect(state.hard_state.voted_for == state.self(), "14: a candidate must have voted for itself");
  }
  if (!state.is_bootstrapped()) {
    checker.expect(std::holds_alternative<Follower>(state.role) && !state.hard_state.voted_for,
                   "15: a node with an empty log must not vote or campaign");
  }
  return std::move(checker).broken();
}

std::vector<std::string> broken_changes(const Core& before_core, const Core& after_core) {
  const CoreState& before = before_core.machine();
  const CoreState& after = after_core.machine();
  Checker checker;
  checker.expect(after.term() >= before.term(), "16: the term must not decrease");
  if (after.term() == before.term() && before.hard_state.voted_for) {
    checker.expect(after.hard_state.voted_for == before.hard_state.voted_for,
                   "17: a vote must not change within a term");
  }
  checker.expect(after.commit >= before.commit, "18: the commit index must not decrease");
  checker.expect(after.unapplied.applied >= before.unapplied.applied,
                 "18: the applied index must not decrease");
  const Index first = std::max(before.log.compaction().index, after.log.compaction().index);
  for (Index at = first; at <= before.commit; at = at.next()) {
    checker.expect(after.log.term_at(at) == before.log.term_at(at), "19: a committed entry must not change");
  }
  const bool kept_leading =
      before.as_leader() != nullptr && after.as_leader() != nullptr && after.term() == before.term();
  if (kept_leading) {
    checker.expect(after.log.last() >= before.log.last(), "20: a leader must only append to its log");
    for (Index at = first; at <= before.log.last(); at = at.next()) {
      checker.expect(after.log.term_at(at) == before.log.term_at(at),
                     "20: a leader must only append to its log");
    }
  }
  checker.expect(after.durability.finished_batch() >= before.durability.finished_batch() &&
                     after.durability.last_batch() >= before.durability.last_batch(),
                 "21: batch numbers must not decrease");
  return std::move(checker).broken();
}

}  // namespace parley::raft
