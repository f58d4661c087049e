// NodeTable numbers the states of single nodes and memoizes their transitions. A node's raft::Core therefore
// runs only for a new pair of node state and input, even if many cluster states contain that node state. Not
// thread-safe.
//
// The table also checks whether the core is symmetric, which means that its behaviour does not depend on the
// node ids. The table computes each transition under every permutation in the Symmetry, and compares the
// results. Symmetry reduction is sound as long as asymmetry() is empty.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "lab/model_checker/bounds.h"
#include "lab/model_checker/core_inspection.h"
#include "lab/model_checker/id_table.h"
#include "lab/model_checker/log_table.h"
#include "lab/model_checker/message_table.h"
#include "lab/model_checker/model_node.h"
#include "lab/model_checker/node_ids.h"

namespace parley::lab::model_checker {

enum class NodeStateId : std::uint32_t {};
// Identifies the lasting part of a node's state (NodeKey::lasting). That is the part that a new term does not
// reset, such as the log.
//
// With Reductions::term_order, a node that is in an older term than another node takes only steps that raise
// its term. Its next step thus resets everything but the lasting part, so ClusterModel::canonical() compares
// only that part.
//
// The exception is a node with a TimeoutNow in its inbox. Accepting that message raises the node's term, but
// the node accepts it only from its current leader. The lasting part does not say who that leader is, so
// canonical() compares this node's full state.
enum class LastingStateId : std::uint32_t {};
// Identifies a node's "outcome": its term, log, synced log and commit index together. The model checker
// prints how many different combinations of the three nodes' outcomes it has reached.
enum class OutcomeId : std::uint32_t {};
enum class ProblemId : std::uint32_t { none = 0 };

// The compact form of an Event.
struct Input {
  EventKind kind = EventKind::receive;
  NodeSet nodes = 0;
  MessageId message{};

  [[nodiscard]] bool has_message() const {
    return kind == EventKind::receive || kind == EventKind::receive_after_lease;
  }
};

// The facts about a node state that the search and the safety properties need.
struct NodeFacts {
  std::uint8_t term = 0;
  std::uint8_t synced_term = 0;
  std::uint8_t commit = 0;
  raft::Role role = raft::Role::follower;
  Voters voters;
  PerNode<std::uint8_t> match{};  // On a leader, the index that each peer has acknowledged.
  LogId log{};
  LogId synced_log{};
  bool operator==(const NodeFacts&) const = default;
};

struct Transition {
  // The node's state after the input. It equals the state before the input if the input is impossible, is
  // skipped (see key_of()), or does nothing but send or queue a response.
  NodeStateId next{};
  MessageSetId sent = MessageSetId::empty;
  ProblemId problem = ProblemId::none;
};

class NodeTable {
 public:
  // All references must outlive the table.
  NodeTable(const Bounds& bounds, Symmetry symmetry, MessageTable& messages, LogTable& logs);

  [[nodiscard]] const PerNode<NodeStateId>& initial_states() const { return initial_; }
  [[nodiscard]] Transition transition(NodeStateId state, Input input);
  [[nodiscard]] Event event_of(Input input) const;

  [[nodiscard]] NodeFacts facts(NodeStateId state) const { return summary(state).facts; }
  [[nodiscard]] LastingStateId lasting_state(NodeStateId state) const { return summary(state).lasting; }
  [[nodiscard]] OutcomeId outcome(NodeStateId state) const { return summary(state).outcome; }
  // Returns the state that the node would be in if all ids had been permuted from the start.
  [[nodiscard]] NodeStateId image(NodeStateId state, std::size_t permutation) const {
    return (*summary(state).images)[permutation];
  }
  [[nodiscard]] const Problem& problem(ProblemId id) const { return problems_[id]; }
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }

  // Describes the first transition whose result depended on the node ids, which would make symmetry reduction
  // unsound. Empty if there was none.
  [[nodiscard]] const std::optional<std::string>& asymmetry() const { return asymmetry_; }

 private:
  struct Summary {
    NodeFacts facts;
    LastingStateId lasting{};
    OutcomeId outcome{};
    std::optional<PerPermutation<NodeStateId>> images;
  };
  // The first ModelNode that is found with a given NodeKey represents all nodes with that key.
  struct Representative {
    ModelNode node;
    std::string in_term_key;
  };

  [[nodiscard]] const Summary& summary(NodeStateId state) const {
    return summaries_[std::to_underlying(state)];
  }
  [[nodiscard]] NodeStateId intern(const ModelNode& node, const NodeKey& key);
  [[nodiscard]] NodeFacts facts_of(const ModelNode& node);
  [[nodiscard]] Transition run_core(NodeStateId state, Input input);
  [[nodiscard]] Transition run_under_all_permutations(NodeStateId state, Input input);
  // An image of a state is the same state with the node ids permuted. This method records that states[p] is
  // the image of states[0] under permutation p. Returns false if this relation contradicts the states'
  // NodeFacts or their known images.
  [[nodiscard]] bool link_images(const PerPermutation<NodeStateId>& states);
  [[nodiscard]] NodeFacts image_of(const NodeFacts& original, std::size_t permutation);

  Symmetry symmetry_;
  MessageTable* messages_;
  LogTable* logs_;
  Interner<LastingStateId, std::string> lasting_ids_;
  Interner<NodeStateId, std::tuple<LastingStateId, std::string, std::string>> state_ids_;
  Interner<OutcomeId, std::tuple<std::uint8_t, LogId, LogId, std::uint8_t>> outcome_ids_;
  IdTable<NodeStateId, Representative> nodes_;
  // Indexed by NodeStateId. The summaries are stored apart from nodes_ so that they fit in the CPU cache.
  std::vector<Summary> summaries_;
  IdTable<ProblemId, Problem> problems_;
  boost::unordered_flat_map<std::uint64_t, Transition> transitions_;
  PerNode<NodeStateId> initial_{};
  std::optional<std::string> asymmetry_;
};

}  // namespace parley::lab::model_checker
