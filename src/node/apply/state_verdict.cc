#include "node/apply/state_verdict.h"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace parley::node {
namespace {

bool has_state_hash(const chat::RecomputedHash& state) { return state.recomputed.version != 0; }

template <class Predicate>
std::size_t count_voters_if(const ReportedHashes& reports, const std::vector<raft::Member>& voters,
                            Predicate predicate) {
  return static_cast<std::size_t>(std::ranges::count_if(voters, [&](const raft::Member& voter) {
    const auto found = reports.find(voter);
    return found != reports.end() && predicate(found->second);
  }));
}

// Returns true if `hash` is the hash of the correct state. Each node reports an incremental hash, which it
// updated while applying entries, and a hash that it recomputed from its rows. Two conditions must hold:
// - `hash` is the incremental hash of a majority of the voters. A row that changes outside the log alters
//   only the recomputed hash. So even in a two-node cluster, the incremental hashes agree and show which
//   node's recomputed hash is correct.
// - `hash` is the recomputed hash of at least half of the voters. A node whose recomputed hash differs from
//   the correct hash discards its state. Without this condition, most voters might discard their states at
//   once, and no leader could be elected without those voters.
bool is_correct_hash(const chat::StateHash& hash, const ReportedHashes& reports,
                     const std::vector<raft::Member>& voters) {
  const auto incremental_hash_matches = [&](const chat::RecomputedHash& state) {
    return state.incremental == hash;
  };
  const auto rows_match = [&](const chat::RecomputedHash& state) { return state.recomputed == hash; };
  return 2 * count_voters_if(reports, voters, incremental_hash_matches) > voters.size() &&
         2 * count_voters_if(reports, voters, rows_match) >= voters.size();
}

}  // namespace

StateMatch StateVerdict::classify(const chat::RecomputedHash& report) const {
  if (!has_state_hash(report) || (correct_hash && report.recomputed.version != correct_hash->version)) {
    return StateMatch::not_reported;  // The hash is missing, or has a version that cannot be compared.
  }
  if (correct_hash) {
    return report.recomputed == *correct_hash ? StateMatch::same : StateMatch::differs;
  }
  return is_disputed ? StateMatch::disputed : StateMatch::same;
}

StateVerdict judge_state_hashes(const ReportedHashes& reports, const raft::Configuration& members) {
  StateVerdict verdict;
  std::optional<chat::StateHash> first;
  for (const auto& [member, state] : reports) {
    if (!has_state_hash(state)) {
      continue;
    }
    if (is_correct_hash(state.incremental, reports, members.voters) &&
        (members.outgoing_voters.empty() ||
         is_correct_hash(state.incremental, reports, members.outgoing_voters))) {
      verdict.correct_hash = state.incremental;
    }
    if (!first) {
      first = state.incremental;
    }
    const bool is_comparable = state.recomputed.version == first->version;
    verdict.is_disputed =
        verdict.is_disputed || (is_comparable && (state.incremental != *first || state.recomputed != *first));
  }
  verdict.is_disputed = verdict.is_disputed && !verdict.correct_hash;
  return verdict;
}

}  // namespace parley::node
