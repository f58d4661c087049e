#include "lab/model_checker/cluster_model.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "lab/model_checker/message_pruning.h"

namespace parley::lab::model_checker {
namespace {

// The kinds of events whose number in one run is limited by the Bounds. A Budget holds the remaining count
// for each kind, in this order.
constexpr std::array kCountedEvents{EventKind::propose, EventKind::crash, EventKind::change_membership,
                                    EventKind::transfer_leadership};

// The key that identifies a cluster state holds one id for each node, either a NodeStateId or a
// LastingStateId. This bit is set in a LastingStateId, so that ids of the two kinds never collide.
constexpr std::uint32_t kLastingStateFlag = 1U << 31U;

bool has_budget(const Budget& budget, EventKind kind) {
  return budget[static_cast<std::size_t>(std::ranges::find(kCountedEvents, kind) - kCountedEvents.begin())] >
         0;
}

void spend(Budget& budget, EventKind kind) {
  for (std::size_t i = 0; i < budget.size(); ++i) {
    if (kCountedEvents[i] == kind) {
      --budget[i];
    }
  }
}

bool is_blocked_by_lease(const raft::Message& message) {
  return std::holds_alternative<raft::VoteRequest>(message.body) ||
         std::holds_alternative<raft::PreVoteRequest>(message.body);
}

}  // namespace

ClusterModel::ClusterModel(const Bounds& bounds, const Reductions& reductions)
    : bounds_(bounds),
      reductions_(reductions),
      symmetry_(reductions.symmetry ? symmetry_preserving(first_nodes(bounds.voters)) : no_symmetry()),
      messages_(symmetry_),
      logs_(symmetry_),
      nodes_(bounds_, symmetry_, messages_, logs_) {
  for (NodeIndex from = 0; from < kNodeCount; ++from) {
    for (NodeIndex to = 0; to < kNodeCount; ++to) {
      past_leader_messages_[from][to] = messages_.intern(past_leader_message(from, to));
    }
  }
}

ClusterState ClusterModel::initial_state() {
  return {.nodes = nodes_.initial_states(),
          .history = intern(initial_history(nodes_.facts(nodes_.initial_states()[0]))),
          .budget = {static_cast<std::uint8_t>(bounds_.commands), static_cast<std::uint8_t>(bounds_.crashes),
                     static_cast<std::uint8_t>(bounds_.membership_changes),
                     static_cast<std::uint8_t>(bounds_.leadership_transfers)}};
}

std::optional<FailedStep> ClusterModel::expand(const ClusterState& state,
                                               std::vector<Successor>& successors) {
  successors.clear();
  const std::uint8_t term = open_term(state);
  for (NodeIndex actor = 0; actor < kNodeCount; ++actor) {
    list_inputs(state, actor, inputs_);
    for (const Input input : inputs_) {
      const Step step{.actor = actor, .input = input};
      const Transition transition = nodes_.transition(state.nodes[actor], input);
      if (transition.problem != ProblemId::none) {
        return FailedStep{step, nodes_.problem(transition.problem)};
      }
      const bool is_unchanged = transition.next == state.nodes[actor];
      if (is_unchanged && transition.sent == MessageSetId::empty) {
        continue;
      }
      if (reductions_.term_order) {
        verify_term_order(state.nodes[actor], step, transition);
      }
      if (nodes_.facts(transition.next).term < term) {
        continue;
      }
      // Skip a delivery that leaves the node unchanged, because respond_if_unchanged() has already sent the
      // responses to this message. That function runs when a message enters a node's inbox, and after each
      // step of that node.
      if (is_unchanged && input.kind == EventKind::receive && reductions_.subsumption) {
        continue;
      }
      auto next = take(state, step, transition);
      if (!next) {
        return FailedStep{step, std::move(next.error())};
      }
      successors.push_back({.step = step, .state = *next});
    }
  }
  return std::nullopt;
}

void ClusterModel::list_inputs(const ClusterState& state, NodeIndex actor, std::vector<Input>& inputs) const {
  inputs.clear();
  for (const MessageId message : messages_[state.inboxes[actor]]) {
    inputs.push_back({.kind = EventKind::receive, .message = message});
    if (is_blocked_by_lease(messages_[message])) {
      inputs.push_back({.kind = EventKind::receive_after_lease, .message = message});
    }
  }
  inputs.push_back({.kind = EventKind::election_timeout});
  if (bounds_.pending_writes > 0) {
    inputs.push_back({.kind = EventKind::sync});
  }
  if (has_budget(state.budget, EventKind::crash)) {
    inputs.push_back({.kind = EventKind::crash});
  }
  if (nodes_.facts(state.nodes[actor]).role != raft::Role::leader) {
    return;
  }

  inputs.push_back({.kind = EventKind::heartbeat});
  if (has_budget(state.budget, EventKind::propose)) {
    inputs.push_back({.kind = EventKind::propose});
  }
  if (has_budget(state.budget, EventKind::change_membership)) {
    for (NodeSet voters = 1; voters <= kAllNodes; ++voters) {
      inputs.push_back({.kind = EventKind::change_membership, .nodes = voters});
    }
  }
  if (has_budget(state.budget, EventKind::transfer_leadership)) {
    for (NodeIndex target = 0; target < kNodeCount; ++target) {
      inputs.push_back({.kind = EventKind::transfer_leadership, .nodes = only(target)});
    }
  }
}

std::uint8_t ClusterModel::open_term(const ClusterState& state) const {
  if (!reductions_.term_order) {
    return 0;
  }
  std::uint8_t term = 0;
  for (const NodeStateId node : state.nodes) {
    term = std::max(term, nodes_.facts(node).term);
  }
  return term;
}

// Checks the assumption behind Reductions::term_order, and sets `term_disorder_` if this step breaks it. That
// reduction explores only runs whose steps are sorted by the term in which they end. Any run can be sorted
// that way, provided that no step depends on a step of a later term. A step depends only on the same node's
// previous step and, if it delivers a message, on the step that sent the message. Neither of those steps can
// end in a later term if these three conditions hold:
// 1. A node's term never decreases.
// 2. A step that delivers a message ends in at least the message's term.
// 3. A message's term is at least the term in which the sending step ends.
// Condition 1 covers the previous step. Conditions 2 and 3 together cover the sending step.
void ClusterModel::verify_term_order(NodeStateId before, const Step& step, const Transition& transition) {
  if (term_disorder_) {
    return;
  }
  const std::uint64_t term = nodes_.facts(transition.next).term;
  if (term < nodes_.facts(before).term) {
    term_disorder_ = "a node's term decreases";
  }
  if (step.input.has_message() && messages_[step.input.message].term.value() > term) {
    term_disorder_ = "a node acts on a message without adopting the message's term";
  }
  for (const MessageId sent : messages_[transition.sent]) {
    if (messages_[sent].term.value() < term) {
      term_disorder_ = "a node sends a message of an earlier term";
    }
  }
}

std::expected<ClusterState, Problem> ClusterModel::take(const ClusterState& before, const Step& step,
                                                        const Transition& transition) {
  ClusterState state = before;
  state.nodes[step.actor] = transition.next;
  spend(state.budget, step.input.kind);

  ObservedStep observed{.actor = step.actor, .actor_before = nodes_.facts(before.nodes[step.actor])};
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    observed.nodes[node] = nodes_.facts(state.nodes[node]);
  }
  History history = histories_[before.history].history;
  if (auto problem = check_step(logs_, observed, history)) {
    return std::unexpected(std::move(*problem));
  }
  const std::uint8_t term = open_term(state);
  forget_terms_before(history, term);
  if (history != histories_[before.history].history) {
    state.history = intern(history);
  }

  const bool opens_term = term != open_term(before);
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    if (node == step.actor || opens_term) {
      prune_inbox(state, node);
    }
  }
  for (const MessageId message : messages_[state.inboxes[step.actor]]) {
    respond_if_unchanged(state, step.actor, message);
  }
  send(state, transition.sent);
  return state;
}

// Simplifies a message in the receiver's inbox, so that the search has fewer distinct states. `term` is the
// lowest term in which the search still explores steps (see open_term()). Returns:
// - `id`, if the message still matters;
// - the id of a placeholder, if the message is an append or heartbeat of a past term (all such messages from
//   one sender to one receiver are interchangeable, so they share one placeholder);
// - nullopt, if the message can be dropped.
std::optional<MessageId> ClusterModel::pruned(MessageId id, const NodeFacts& receiver,
                                              std::uint8_t term) const {
  if (!reductions_.message_pruning) {
    return id;
  }
  const raft::Message& message = messages_[id];
  switch (relevance_of(message, receiver, term, bounds_)) {
    case Relevance::current:
      return id;
    case Relevance::from_past_leader:
      return past_leader_messages_[index_of(message.from)][index_of(message.to)];
    case Relevance::obsolete:
      return std::nullopt;
  }
  std::unreachable();
}

void ClusterModel::prune_inbox(ClusterState& state, NodeIndex node) {
  const NodeFacts receiver = nodes_.facts(state.nodes[node]);
  const std::uint8_t term = open_term(state);
  const std::vector<MessageId>& inbox = messages_[state.inboxes[node]];
  kept_.clear();
  for (const MessageId message : inbox) {
    if (const auto kept = pruned(message, receiver, term)) {
      kept_.push_back(*kept);
    }
  }
  if (kept_ != inbox) {
    state.inboxes[node] = messages_.intern_set(kept_);
  }
}

void ClusterModel::send(ClusterState& state, MessageSetId sent) {
  for (const MessageId message : messages_[sent]) {
    const NodeIndex receiver = index_of(messages_[message].to);
    const auto kept = pruned(message, nodes_.facts(state.nodes[receiver]), open_term(state));
    if (!kept) {
      continue;
    }
    const MessageSetId inbox = messages_.with(state.inboxes[receiver], *kept);
    if (std::exchange(state.inboxes[receiver], inbox) != inbox) {
      respond_if_unchanged(state, receiver, *kept);
    }
  }
}

// Part of Reductions::subsumption. If delivering `message` would leave the node unchanged, this sends the
// node's responses at once, instead of exploring the delivery as a separate step. No behavior is lost: such a
// delivery only adds messages, so every step that was possible before it is still possible afterwards.
// Without this, each subset of these deliveries would be a separate state.
void ClusterModel::respond_if_unchanged(ClusterState& state, NodeIndex node, MessageId message) {
  if (!reductions_.subsumption || nodes_.facts(state.nodes[node]).term < open_term(state)) {
    return;
  }
  const Transition transition = nodes_.transition(state.nodes[node], {.message = message});
  if (transition.next == state.nodes[node]) {
    send(state, transition.sent);
  }
}

CanonicalState ClusterModel::canonical(const ClusterState& state) {
  // Builds the key under which the search recognizes states that it has seen.
  //
  // open_term() is the lowest term in which steps are still explored. A node in an older term is "left
  // behind": the search explores only those of its steps that raise its term. Such steps normally depend only
  // on NodeKey::lasting, the part of the node's state that a new term does not reset. The key therefore
  // includes only that part.
  //
  // The exception is a node with a TimeoutNow in its inbox. Accepting that message raises the node's term,
  // but the node accepts it only from its current leader. NodeKey::lasting does not say who that leader is,
  // so the key includes this node's full state.
  const std::uint8_t term = open_term(state);
  PerNode<bool> is_left_behind{};
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    is_left_behind[node] =
        nodes_.facts(state.nodes[node]).term < term && !messages_.has_timeout_now(state.inboxes[node]);
  }
  std::optional<CanonicalState> smallest;
  for (std::size_t p = 0; p < symmetry_.size(); ++p) {
    CanonicalState candidate;
    for (NodeIndex node = 0; node < kNodeCount; ++node) {
      const NodeStateId renamed = nodes_.image(state.nodes[node], p);
      candidate.key[symmetry_[p][node]] =
          is_left_behind[node] ? std::to_underlying(nodes_.lasting_state(renamed)) | kLastingStateFlag
                               : std::to_underlying(renamed);
    }
    if (smallest && candidate.key > smallest->key) {
      continue;
    }
    candidate.key.back() = std::to_underlying(image(state.history, p));
    for (NodeIndex node = 0; node < kNodeCount; ++node) {
      candidate.inboxes[symmetry_[p][node]] = messages_.image(state.inboxes[node], p);
    }
    if (!smallest || candidate < *smallest) {
      smallest = candidate;
    }
  }
  return *smallest;
}

HistoryId ClusterModel::intern(const History& history) {
  const auto [id, is_new] = history_ids_.intern(history);
  if (is_new) {
    histories_.add({.history = history});
  }
  return id;
}

HistoryId ClusterModel::image(HistoryId id, std::size_t permutation) {
  std::optional<HistoryId>& known = histories_[id].images[permutation];
  if (!known) {
    History history = histories_[id].history;
    for (NodeSet& leaders : history.leaders) {
      leaders = permuted(leaders, symmetry_[permutation]);
    }
    history.committed = logs_.image(history.committed, permutation);
    history.committed_by = permuted(history.committed_by, symmetry_[permutation]);
    known = intern(history);
  }
  return *known;
}

}  // namespace parley::lab::model_checker
