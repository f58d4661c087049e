#include "lab/model_checker/search.h"

#include <fmt/format.h>

#include <boost/unordered/unordered_flat_set.hpp>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "lab/model_checker/cluster_model.h"
#include "lab/model_checker/trace.h"
#include "lab/model_checker/visited_states.h"

namespace parley::lab::model_checker {
namespace {

// The limit `max_states` bounds the search's memory. Each stored state of a single node counts as this many
// states of the cluster towards that limit. A node's state holds a whole raft::Core, whereas a ClusterState
// holds little more than the ids of its nodes' states and inboxes.
constexpr std::uint64_t kStatesPerNodeState = 60;

class BreadthFirstSearch {
 public:
  BreadthFirstSearch(const Bounds& bounds, const Options& options)
      : max_states_(options.max_states),
        model_(bounds, options.reductions),
        visited_(model_.messages(), options.reductions.subsumption),
        report_{.bounds = bounds, .reductions = options.reductions} {}

  std::expected<Report, Interruption> run() && {
    visit(model_.initial_state(), StateId::none, {});
    while (!queue_.empty() && !report_.violation) {
      visited_.start_next_depth();
      for (std::size_t left = queue_.size(); left > 0 && !report_.violation; --left) {
        expand(queue_.front());
        queue_.pop_front();
        if (auto reason = interruption()) {
          return std::unexpected(std::move(*reason));
        }
      }
      if (!queue_.empty()) {
        ++report_.depth;
      }
    }
    report_.states = visited_.size();
    report_.node_states = model_.nodes().size();
    report_.outcomes = outcomes_.size();
    return std::move(report_);
  }

 private:
  // The queue holds each state as it was reached, instead of the state's canonical form. (In the canonical
  // form, the nodes are renumbered so that symmetric states are equal.) Every sequence of steps that the
  // search follows is therefore a real run, in which no node changes its id.
  struct Queued {
    StateId id{};
    ClusterState state;
  };

  void expand(const Queued& queued) {
    if (visited_.is_superseded(queued.id)) {
      return;
    }
    if (std::optional<FailedStep> failed = model_.expand(queued.state, successors_)) {
      std::vector<Step> path = visited_.path_to(queued.id);
      path.push_back(failed->step);
      report_.violation = Violation{.property = failed->problem.property,
                                    .explanation = std::move(failed->problem.explanation),
                                    .trace = trace_of(model_, path)};
      return;
    }
    report_.transitions += successors_.size();
    for (const Successor& successor : successors_) {
      visit(successor.state, queued.id, successor.step);
    }
  }

  void visit(const ClusterState& state, StateId parent, const Step& step) {
    const std::optional<StateId> id = visited_.add(model_.canonical(state), state.budget, parent, step);
    if (!id) {
      return;
    }
    queue_.push_back({.id = *id, .state = state});
    record_outcomes(state);
  }

  // Records the combination of the three nodes' outcomes. A node's outcome is its term, log, synced log and
  // commit index (see OutcomeId). With symmetry reduction, `state` also stands for the states that differ
  // from it only by a renumbering of the nodes. So this function records the combination for each such
  // renumbering too. The number of combinations is then the same with and without symmetry reduction.
  void record_outcomes(const ClusterState& state) {
    const NodeTable& nodes = model_.nodes();
    for (std::size_t p = 0; p < model_.symmetry().size(); ++p) {
      PerNode<OutcomeId> outcome{};
      for (NodeIndex node = 0; node < kNodeCount; ++node) {
        outcome[model_.symmetry()[p][node]] = nodes.outcome(nodes.image(state.nodes[node], p));
      }
      if (!outcomes_.insert(outcome).second && p == 0) {
        return;
      }
    }
  }

  std::optional<Interruption> interruption() {
    using Cause = Interruption::Cause;
    if (const auto& step = model_.nodes().asymmetry()) {
      return Interruption{Cause::asymmetry, *step};
    }
    if (const auto& step = model_.term_disorder()) {
      return Interruption{Cause::term_disorder, *step};
    }
    const std::uint64_t node_states = model_.nodes().size();
    if (report_.violation || visited_.size() + kStatesPerNodeState * node_states <= max_states_) {
      return std::nullopt;
    }
    return Interruption{
        Cause::too_many_states,
        fmt::format(
            "At depth {}, it had stored {} cluster states and {} node states. A node state counts as {} "
            "states, because it holds a whole Raft core and so needs more memory.",
            report_.depth, visited_.size(), node_states, kStatesPerNodeState)};
  }

  std::uint64_t max_states_;
  ClusterModel model_;
  VisitedStates visited_;
  std::deque<Queued> queue_;
  std::vector<Successor> successors_;
  boost::unordered_flat_set<PerNode<OutcomeId>> outcomes_;
  Report report_;
};

}  // namespace

std::expected<Report, Interruption> search(const Bounds& bounds, const Options& options) {
  return BreadthFirstSearch(bounds, options).run();
}

}  // namespace parley::lab::model_checker
