#include "lab/model_checker/trace.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "base/ensure.h"
#include "lab/model_checker/describe_step.h"

namespace parley::lab::model_checker {
namespace {

// To explore fewer states, the search omits the delivery of messages that leave the receiver unchanged and
// only produce a response. PathCompleter adds those deliveries back, so that a path can be shown as a
// complete trace. It performs all such deliveries before each step of the path, and then keeps only those on
// which the path depends.
class PathCompleter {
 public:
  explicit PathCompleter(ClusterModel& model) : model_(&model), states_(model.nodes().initial_states()) {}

  std::vector<Step> complete(std::span<const Step> path) && {
    for (const Step& step : path) {
      take_all_responses();
      const Transition transition = transition_of(step);
      const bool is_only_response = transition.next == states_[step.actor] && &step != &path.back();
      if (!is_only_response) {
        record(step, transition, true);
      }
    }
    std::vector<Step> needed;
    for (std::size_t i = taken_.size(); i-- > 0;) {
      if (!taken_[i].is_needed) {
        continue;
      }
      const Step& step = taken_[i].step;
      if (step.input.has_message()) {
        taken_[first_sender_.at(step.input.message)].is_needed = true;
      }
      needed.push_back(step);
    }
    std::ranges::reverse(needed);
    return needed;
  }

 private:
  struct TakenStep {
    Step step;
    bool is_needed = false;
  };

  Transition transition_of(const Step& step) {
    return model_->nodes().transition(states_[step.actor], step.input);
  }

  void record(const Step& step, const Transition& transition, bool is_needed) {
    for (const MessageId message : model_->messages()[transition.sent]) {
      if (first_sender_.try_emplace(message, taken_.size()).second) {
        sent_.push_back(message);
      }
    }
    states_[step.actor] = transition.next;
    taken_.push_back({.step = step, .is_needed = is_needed});
  }

  void take_all_responses() {
    // NOLINTNEXTLINE(modernize-loop-convert): record() appends to sent_.
    for (std::size_t i = 0; i < sent_.size(); ++i) {
      const Step step{.actor = index_of(model_->messages()[sent_[i]].to), .input = {.message = sent_[i]}};
      const Transition transition = transition_of(step);
      if (transition.next == states_[step.actor]) {
        record(step, transition, false);
      }
    }
  }

  ClusterModel* model_;
  PerNode<NodeStateId> states_;
  std::vector<TakenStep> taken_;
  std::vector<MessageId> sent_;
  std::map<MessageId, std::size_t> first_sender_;  // The position in taken_ of the step that sent a message.
};

}  // namespace

std::vector<TraceStep> trace_of(ClusterModel& model, std::span<const Step> path) {
  std::vector<ModelNode> nodes;
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    nodes.emplace_back(model.bounds(), node);
  }
  std::vector<raft::Message> network;
  std::vector<TraceStep> trace;
  for (const Step& step : PathCompleter(model).complete(path)) {
    const Event event = model.nodes().event_of(step.input);
    base::ensure(event.message == nullptr || std::ranges::find(network, *event.message) != network.end(),
                 "a trace must receive only messages that were sent");
    ModelNode& node = nodes[step.actor];
    std::optional<NodeStep> result = node.step(event);
    base::ensure(result.has_value(), "each step of a trace must be possible");
    trace.push_back({.event = describe_event(node, event), .result = describe_node(result->node)});
    network.insert(network.end(), result->sent.begin(), result->sent.end());
    node = std::move(result->node);
  }
  return trace;
}

}  // namespace parley::lab::model_checker
