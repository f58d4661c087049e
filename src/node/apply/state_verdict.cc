#include "node/apply/state_verdict.h"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace parley::node {
namespace {

bool is_known(const chat::CountedState& state) { return state.counted.version != 0; }

template <class Says>
std::size_t count(const ToldStates& told, const std::vector<raft::Member>& voters, Says says) {
  return static_cast<std::size_t>(std::ranges::count_if(voters, [&](const raft::Member& voter) {
    const auto found = told.find(voter);
    return found != told.end() && says(found->second);
  }));
}

// A row that changes outside the log alters a node's recomputed hash but not its incremental hash. So even
// with two nodes, it is clear which one is correct. However, if most voters have wrong rows, no hash counts
// as correct and those voters keep running, because no leader could be elected without them.
bool is_right(const chat::StateHash& hash, const ToldStates& told, const std::vector<raft::Member>& voters) {
  const auto was_led_there = [&](const chat::CountedState& state) { return state.kept == hash; };
  const auto has_it = [&](const chat::CountedState& state) { return state.counted == hash; };
  return 2 * count(told, voters, was_led_there) > voters.size() &&
         2 * count(told, voters, has_it) >= voters.size();
}

}  // namespace

Likeness StateVerdict::of(const chat::CountedState& told) const {
  if (!is_known(told) || (right && told.counted.version != right->version)) {
    return Likeness::not_counted;  // The hash is missing, or has a version that cannot be compared.
  }
  if (right) {
    return told.counted == *right ? Likeness::same : Likeness::differs;
  }
  return is_disputed ? Likeness::disputed : Likeness::same;
}

StateVerdict judge(const ToldStates& told, const raft::Configuration& members) {
  StateVerdict verdict;
  std::optional<chat::StateHash> first;
  for (const auto& [member, state] : told) {
    if (!is_known(state)) {
      continue;
    }
    if (is_right(state.kept, told, members.voters) &&
        (members.outgoing_voters.empty() || is_right(state.kept, told, members.outgoing_voters))) {
      verdict.right = state.kept;
    }
    if (!first) {
      first = state.kept;
    }
    const bool is_comparable = state.counted.version == first->version;
    verdict.is_disputed =
        verdict.is_disputed || (is_comparable && (state.kept != *first || state.counted != *first));
  }
  verdict.is_disputed = verdict.is_disputed && !verdict.right;
  return verdict;
}

}  // namespace parley::node
