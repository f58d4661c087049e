// Raft's safety properties across the nodes of a cluster. Some properties refer to the past, so each state of
// the search includes a History of the leaders and the committed entries. All functions are pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "lab/model_checker/bounds.h"
#include "lab/model_checker/log_table.h"
#include "lab/model_checker/model_node.h"
#include "lab/model_checker/node_ids.h"
#include "lab/model_checker/node_table.h"

namespace parley::lab::model_checker {

struct History {
  // Indexed by term. Term 0 is unused, and term 1 is the bootstrap term.
  using PerTerm = std::array<std::uint8_t, kMaxTerms + 2>;

  PerTerm leaders{};  // The NodeSet of the nodes that have led each term.
  PerTerm commits{};  // The highest commit index that any node has had in each term or an earlier one.
  LogId committed = LogId::empty;  // The longest log that any node has committed.
  Voters committed_by;             // The configuration under which that log's last entry was committed.

  bool operator==(const History&) const = default;
};

[[nodiscard]] std::size_t hash_value(const History& history);

// Returns the history of a cluster in which every node is in the state `node`.
[[nodiscard]] History initial_history(const NodeFacts& node);

// Clears the record of the terms before `term`. Call this when no node can take a step in them any more.
void forget_terms_before(History& history, std::uint8_t term);

// A step of one node, and the state of all nodes after it.
struct ObservedStep {
  NodeIndex actor = 0;
  NodeFacts actor_before;
  PerNode<NodeFacts> nodes;
};

// Adds the step to the history, and returns the first property that the step violates, if any.
[[nodiscard]] std::optional<Problem> check_step(const LogTable& logs, const ObservedStep& step,
                                                History& history);

}  // namespace parley::lab::model_checker
