// VisitedStates is the set of states that a breadth-first search has found, with the step that led to each.
// It compares whole states and not just their hashes, so a collision cannot hide a state. Not thread-safe.
//
// The search may skip a state B if a known state A *subsumes* it, because every path from B is then also a
// path from A. A subsumes B if all of the following hold:
// - A and B have the same node states and History (see safety.h).
// - Each node's inbox in A contains all the messages that the same node's inbox contains in B.
// - Each number in A's Budget is at least as high as in B's. A Budget says how many commands, crashes and
//   other steps the bounds still allow.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "lab/model_checker/cluster_model.h"
#include "lab/model_checker/id_table.h"
#include "lab/model_checker/message_table.h"

namespace parley::lab::model_checker {

enum class StateId : std::uint32_t { none = UINT32_MAX };

class VisitedStates {
 public:
  // `messages` must outlive this object.
  VisitedStates(const MessageTable& messages, bool use_subsumption);

  // Records a state that was reached from `parent` by `step`, and returns its new id. For the initial state,
  // `parent` is StateId::none. Returns nullopt if the state is known already, or if a known state subsumes
  // it. To save time, add() looks for a subsuming state only among a limited number of recent states (see
  // `lists_`). It may therefore record a state that an older state subsumes.
  [[nodiscard]] std::optional<StateId> add(const CanonicalState& state, const Budget& budget, StateId parent,
                                           const Step& step);

  // Call this before adding the states of the next depth.
  void start_next_depth() { first_at_depth_ = static_cast<StateId>(origins_.size()); }
  // Returns true if the state `id` is subsumed by a state that was added after it, at the same depth. The
  // search then need not expand `id`. A subsuming state at a greater depth does not count, because the paths
  // through that state are longer, and the search must find a shortest path to a violation.
  [[nodiscard]] bool is_superseded(StateId id) const { return superseded_[std::to_underlying(id)]; }

  [[nodiscard]] std::vector<Step> path_to(StateId id) const;
  [[nodiscard]] std::size_t size() const { return origins_.size(); }

 private:
  struct Origin {
    StateId parent = StateId::none;
    Step step;
  };
  // An element of one of the lists in `lists_`. It describes one state. All states in a list share a
  // CanonicalState::Key, so this struct stores only the parts in which they differ.
  struct Listed {
    PerNode<std::uint32_t> signatures{};  // The inboxes' Bloom filters, copied to avoid cache misses.
    PerNode<MessageSetId> inboxes{};
    Budget budget{};
    StateId id{};
  };

  // Adds `added` to the list and returns true, unless a state in the list subsumes it.
  [[nodiscard]] bool add_unless_subsumed(std::vector<Listed>& list, const Listed& added);
  [[nodiscard]] bool subsumes(const Listed& larger, const Listed& smaller) const;

  const MessageTable* messages_;
  bool use_subsumption_;
  IdTable<StateId, Origin> origins_;
  std::vector<bool> superseded_;
  boost::unordered_flat_set<std::tuple<CanonicalState::Key, PerNode<MessageSetId>, Budget>> known_;
  // For each key, the states that may subsume a new state (see the top of this file), in the order in which
  // they were added. A state is removed when a new state subsumes it. A full list drops its oldest state.
  boost::unordered_flat_map<CanonicalState::Key, std::vector<Listed>> lists_;
  StateId first_at_depth_{};
};

}  // namespace parley::lab::model_checker
