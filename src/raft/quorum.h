// Pure functions that compute the outcome of a vote and the value that a quorum has reached. In a joint
// configuration, a quorum is a majority of the incoming voters together with a majority of the outgoing
// voters (Raft thesis 4.3).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <vector>

#include "raft/types.h"

namespace parley::raft {

enum class VoteResult : std::uint8_t { pending, won, lost };

struct VoteCount {
  std::size_t voters = 0;
  std::size_t granted = 0;
  std::size_t refused = 0;
};

// Returns the outcome among one set of voters. An empty set counts as won, so that the empty outgoing half of
// a configuration that is not joint has no effect on the vote.
[[nodiscard]] VoteResult majority_vote(const VoteCount& count);
// Combines the outcomes of the two halves of a joint configuration.
[[nodiscard]] VoteResult both(VoteResult incoming, VoteResult outgoing);

// Given one value for each voter, returns the largest value that a majority has reached. Reorders `reached`.
// Returns the maximum integer if there are no voters, so that an absent outgoing half never limits the
// result.
[[nodiscard]] std::uint64_t majority_value(std::vector<std::uint64_t>& reached);

// Returns the largest value that a quorum has reached. `value_of(member)` returns one voter's value, such as
// its match index, its last heartbeat round or the tick of its last response.
template <class ValueOf>
[[nodiscard]] std::uint64_t quorum_value(const Configuration& configuration, ValueOf&& value_of) {
  std::vector<std::uint64_t> reached;
  reached.reserve(std::max(configuration.voters.size(), configuration.outgoing_voters.size()));
  const auto half = [&](const std::vector<Member>& voters) {
    reached.clear();
    for (const Member& voter : voters) {
      reached.push_back(std::invoke(value_of, voter));
    }
    return majority_value(reached);
  };
  return std::min(half(configuration.voters), half(configuration.outgoing_voters));
}

}  // namespace parley::raft
