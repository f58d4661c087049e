#include "lab/model_checker/node_table.h"

#include <fmt/format.h>

#include <utility>

#include "base/ensure.h"
#include "lab/model_checker/describe_step.h"
#include "raft/diagnostics/describe.h"
#include "raft/diagnostics/invariants.h"

namespace parley::lab::model_checker {
namespace {

std::uint64_t transition_key(NodeStateId state, Input input) {
  const std::uint64_t argument = input.has_message() ? std::to_underlying(input.message) : input.nodes;
  return std::uint64_t{std::to_underlying(state)} << 32U | argument << 4U | std::to_underlying(input.kind);
}

std::optional<Problem> broken_core_invariant(const ModelNode& before, const ModelNode& after,
                                             EventKind kind) {
  std::vector<std::string> broken = raft::broken_invariants(after.core());
  if (broken.empty() && kind != EventKind::crash) {
    broken = raft::broken_changes(before.core(), after.core());
  }
  if (broken.empty()) {
    return std::nullopt;
  }
  return Problem{
      Property::core_invariants,
      fmt::format("{} breaks invariant {}", raft::describe(after.core().config().self), broken[0])};
}

}  // namespace

NodeTable::NodeTable(const Bounds& bounds, Symmetry symmetry, MessageTable& messages, LogTable& logs)
    : symmetry_(std::move(symmetry)), messages_(&messages), logs_(&logs) {
  problems_.add({});  // Reserves the first id for ProblemId::none.
  for (NodeIndex index = 0; index < kNodeCount; ++index) {
    const ModelNode node(bounds, index);
    initial_[index] = intern(node, *key_of(node));
  }
  for (NodeIndex index = 0; index < kNodeCount; ++index) {
    PerPermutation<NodeStateId> images{};
    for (std::size_t p = 0; p < symmetry_.size(); ++p) {
      images[p] = initial_[symmetry_[p][index]];
    }
    base::ensure(link_images(images), "the initial state must be symmetric");
  }
}

Transition NodeTable::transition(NodeStateId state, Input input) {
  const auto known = transitions_.find(transition_key(state, input));
  return known != transitions_.end() ? known->second : run_under_all_permutations(state, input);
}

Event NodeTable::event_of(Input input) const {
  return {.kind = input.kind,
          .message = input.has_message() ? &(*messages_)[input.message] : nullptr,
          .nodes = input.nodes};
}

NodeStateId NodeTable::intern(const ModelNode& node, const NodeKey& key) {
  const LastingStateId lasting = lasting_ids_.intern(key.lasting).first;
  const auto [state, is_new] = state_ids_.intern({lasting, key.in_term, key.held});
  if (is_new) {
    const NodeFacts facts = facts_of(node);
    const OutcomeId outcome =
        outcome_ids_.intern({facts.term, facts.log, facts.synced_log, facts.commit}).first;
    nodes_.add({.node = node, .in_term_key = key.in_term});
    summaries_.push_back({.facts = facts, .lasting = lasting, .outcome = outcome});
  }
  return state;
}

NodeFacts NodeTable::facts_of(const ModelNode& node) {
  const raft::Status status = node.core().status();
  NodeFacts facts{.term = static_cast<std::uint8_t>(status.term.value()),
                  .synced_term = static_cast<std::uint8_t>(node.disk().hard_state.term.value()),
                  .commit = static_cast<std::uint8_t>(status.commit.value()),
                  .role = status.role,
                  .voters = {.incoming = set_of(status.configuration.voters),
                             .outgoing = set_of(status.configuration.outgoing_voters)},
                  .log = logs_->intern(entries_of(node.core())),
                  .synced_log = logs_->intern(node.disk().entries)};
  for (const raft::PeerStatus& peer : status.peers) {
    facts.match[index_of(peer.member)] = static_cast<std::uint8_t>(peer.match.value());
  }
  return facts;
}

Transition NodeTable::run_core(NodeStateId state, Input input) {
  const Representative& before = nodes_[state];
  std::optional<NodeStep> step = before.node.step(event_of(input));
  const std::optional<NodeKey> key = step ? key_of(step->node) : std::nullopt;
  if (!key) {
    return {.next = state};
  }

  Transition result{.next = state};
  // A request's only effect may be to queue a response that waits for a batch to be synced. The node's state
  // is then left unchanged, as if the request had not been delivered yet. The response is not lost: the
  // request stays in the node's inbox, so the search can deliver it again after the sync. Leaving the state
  // unchanged keeps the search small, because each order of the queued responses would otherwise be a state
  // of its own.
  if (key->in_term != before.in_term_key || lasting_ids_.intern(key->lasting).first != lasting_state(state)) {
    result.next = intern(step->node, *key);
    if (!step->problem) {
      step->problem = broken_core_invariant(before.node, step->node, input.kind);
    }
  }
  std::vector<MessageId> sent;
  for (const raft::Message& message : step->sent) {
    sent.push_back(messages_->intern(message));
  }
  result.sent = messages_->intern_set(std::move(sent));
  if (step->problem) {
    result.problem = problems_.add(std::move(*step->problem));
  }
  return result;
}

Transition NodeTable::run_under_all_permutations(NodeStateId state, Input input) {
  PerPermutation<Transition> results{};
  PerPermutation<NodeStateId> next_states{};
  bool is_symmetric = true;
  for (std::size_t p = 0; p < symmetry_.size(); ++p) {
    Input renamed = input;
    renamed.nodes = permuted(input.nodes, symmetry_[p]);
    if (input.has_message()) {
      renamed.message = messages_->image(input.message, p);
    }
    results[p] = run_core(image(state, p), renamed);
    transitions_.emplace(transition_key(image(state, p), renamed), results[p]);
    next_states[p] = results[p].next;
    is_symmetric = is_symmetric && results[p].sent == messages_->image(results[0].sent, p) &&
                   (results[p].problem == ProblemId::none) == (results[0].problem == ProblemId::none);
  }
  if (!(link_images(next_states) && is_symmetric) && !asymmetry_) {
    asymmetry_ = describe_event(nodes_[state].node, event_of(input));
  }
  return results[0];
}

bool NodeTable::link_images(const PerPermutation<NodeStateId>& states) {
  bool is_consistent = true;
  for (std::size_t p = 0; p < symmetry_.size(); ++p) {
    PerPermutation<NodeStateId> images{};
    for (std::size_t q = 0; q < symmetry_.size(); ++q) {
      images[q] = states[compose(symmetry_, p, q)];
    }
    auto& known = summaries_[std::to_underlying(states[p])].images;
    if (!known) {
      known = images;
    }
    is_consistent = is_consistent && known == images && facts(states[p]) == image_of(facts(states[0]), p);
  }
  return is_consistent;
}

NodeFacts NodeTable::image_of(const NodeFacts& original, std::size_t permutation) {
  const Permutation& renaming = symmetry_[permutation];
  NodeFacts result = original;
  result.voters = permuted(original.voters, renaming);
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    result.match[renaming[node]] = original.match[node];
  }
  result.log = logs_->image(original.log, permutation);
  result.synced_log = logs_->image(original.synced_log, permutation);
  return result;
}

}  // namespace parley::lab::model_checker
