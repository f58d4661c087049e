// The three nodes of the model, sets of them, and the permutations of their ids that symmetry reduction uses.
// All functions are pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "raft/message.h"
#include "raft/types.h"

namespace parley::lab::model_checker {

using NodeIndex = std::uint8_t;  // The node's id minus 1.
using NodeSet = std::uint8_t;    // Has one bit for each NodeIndex.

inline constexpr NodeIndex kNodeCount = 3;
inline constexpr NodeSet kAllNodes = 0b111;

template <class Value>
using PerNode = std::array<Value, kNodeCount>;

[[nodiscard]] constexpr NodeSet only(NodeIndex node) { return static_cast<NodeSet>(1U << node); }
[[nodiscard]] constexpr NodeSet first_nodes(std::uint32_t count) {
  return static_cast<NodeSet>((1U << count) - 1);
}

[[nodiscard]] raft::Member member_of(NodeIndex node);
[[nodiscard]] NodeIndex index_of(const raft::Member& member);
[[nodiscard]] std::vector<raft::Member> members_of(NodeSet nodes);
[[nodiscard]] NodeSet set_of(const std::vector<raft::Member>& members);

// The voters of a configuration. `outgoing` is empty unless the configuration is joint.
struct Voters {
  NodeSet incoming = 0;
  NodeSet outgoing = 0;
  bool operator==(const Voters&) const = default;
};

// A renumbering of the nodes. It maps each node's index to its new index.
using Permutation = PerNode<NodeIndex>;

inline constexpr std::size_t kMaxPermutations = 6;

// Holds one value for each permutation of a Symmetry.
template <class Value>
using PerPermutation = std::array<Value, kMaxPermutations>;

// A list of permutations of the node ids. The model checker treats two states as equivalent if one of these
// permutations turns one state into the other. The permutations form a group in the mathematical sense, and
// the first permutation is the identity.
using Symmetry = std::vector<Permutation>;

// Returns the permutations of the node ids that leave the set `voters` unchanged.
[[nodiscard]] Symmetry symmetry_preserving(NodeSet voters);
[[nodiscard]] Symmetry no_symmetry();
// Returns the position in `symmetry` of the permutation that applies `first` and then `second`.
[[nodiscard]] std::size_t compose(const Symmetry& symmetry, std::size_t first, std::size_t second);

[[nodiscard]] NodeSet permuted(NodeSet nodes, const Permutation& permutation);
[[nodiscard]] Voters permuted(Voters voters, const Permutation& permutation);
[[nodiscard]] raft::Entry permuted(raft::Entry entry, const Permutation& permutation);
[[nodiscard]] raft::Message permuted(raft::Message message, const Permutation& permutation);

}  // namespace parley::lab::model_checker
