#include "lab/model_checker/node_ids.h"

#include <algorithm>
#include <variant>

#include "raft/codec.h"

namespace parley::lab::model_checker {
namespace {

constexpr Permutation kIdentity{0, 1, 2};

}  // namespace

raft::Member member_of(NodeIndex node) {
  return {.id = raft::NodeId(static_cast<raft::NodeId::rep>(node + 1)), .incarnation = raft::Incarnation(1)};
}

NodeIndex index_of(const raft::Member& member) { return static_cast<NodeIndex>(member.id.value() - 1); }

std::vector<raft::Member> members_of(NodeSet nodes) {
  std::vector<raft::Member> members;
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    if ((nodes & only(node)) != 0) {
      members.push_back(member_of(node));
    }
  }
  return members;
}

NodeSet set_of(const std::vector<raft::Member>& members) {
  NodeSet nodes = 0;
  for (const raft::Member& member : members) {
    nodes |= only(index_of(member));
  }
  return nodes;
}

Symmetry symmetry_preserving(NodeSet voters) {
  Symmetry symmetry;
  Permutation permutation = kIdentity;
  do {
    if (permuted(voters, permutation) == voters) {
      symmetry.push_back(permutation);
    }
  } while (std::ranges::next_permutation(permutation).found);
  return symmetry;
}

Symmetry no_symmetry() { return {kIdentity}; }

std::size_t compose(const Symmetry& symmetry, std::size_t first, std::size_t second) {
  Permutation both{};
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    both[node] = symmetry[second][symmetry[first][node]];
  }
  return static_cast<std::size_t>(std::ranges::find(symmetry, both) - symmetry.begin());
}

NodeSet permuted(NodeSet nodes, const Permutation& permutation) {
  NodeSet result = 0;
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    if ((nodes & only(node)) != 0) {
      result |= only(permutation[node]);
    }
  }
  return result;
}

Voters permuted(Voters voters, const Permutation& permutation) {
  return {.incoming = permuted(voters.incoming, permutation),
          .outgoing = permuted(voters.outgoing, permutation)};
}

// Renames the nodes in a configuration entry. Other entries are returned unchanged. That includes the
// bootstrap entry, because the permutations of a Symmetry preserve the initial configuration.
raft::Entry permuted(raft::Entry entry, const Permutation& permutation) {
  if (entry.kind != raft::EntryKind::configuration) {
    return entry;
  }
  raft::Configuration configuration = raft::decode_configuration(entry.data.view()).value();
  for (auto* members : {&configuration.voters, &configuration.outgoing_voters, &configuration.learners,
                        &configuration.next_learners}) {
    *members = members_of(permuted(set_of(*members), permutation));
  }
  entry.data = raft::Payload(raft::encode(configuration));
  return entry;
}

raft::Message permuted(raft::Message message, const Permutation& permutation) {
  message.from = member_of(permutation[index_of(message.from)]);
  message.to = member_of(permutation[index_of(message.to)]);
  if (auto* append = std::get_if<raft::AppendRequest>(&message.body)) {
    for (raft::Entry& entry : append->entries) {
      entry = permuted(entry, permutation);
    }
  }
  return message;
}

}  // namespace parley::lab::model_checker
