// ClusterModel defines the states of the whole cluster and the steps between them. Not thread-safe.
//
// The network is the set of all messages that were ever sent. A message stays in its receiver's inbox after
// delivery, and may be delivered at any time or never. That covers loss, delay, reordering and duplication.
// It also means that a larger inbox allows every step that a smaller one allows. A message is removed only
// when it can have no further effect (see message_pruning.h).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "lab/model_checker/id_table.h"
#include "lab/model_checker/log_table.h"
#include "lab/model_checker/message_table.h"
#include "lab/model_checker/model_checker.h"
#include "lab/model_checker/node_table.h"
#include "lab/model_checker/safety.h"

namespace parley::lab::model_checker {

enum class HistoryId : std::uint32_t {};

// How many more commands, crashes, membership changes and leadership transfers the bounds allow.
using Budget = std::array<std::uint8_t, 4>;

struct ClusterState {
  PerNode<NodeStateId> nodes{};
  PerNode<MessageSetId> inboxes{};
  HistoryId history{};
  Budget budget{};
};

struct Step {
  NodeIndex actor = 0;
  Input input;
};

struct Successor {
  Step step;
  ClusterState state;
};

struct FailedStep {
  Step step;
  Problem problem;
};

// The canonical form of a state. Equivalent states, such as those that differ only in node ids, have the same
// canonical form.
struct CanonicalState {
  // Identifies the states of the three nodes, and the History, which is recorded for the safety checks. The
  // search can skip a state in favour of a known one only if both have the same key (see visited_states.h).
  using Key = std::array<std::uint32_t, kNodeCount + 1>;

  Key key{};
  PerNode<MessageSetId> inboxes{};
  auto operator<=>(const CanonicalState&) const = default;
};

class ClusterModel {
 public:
  ClusterModel(const Bounds& bounds, const Reductions& reductions);
  ClusterModel(const ClusterModel&) = delete;
  ClusterModel& operator=(const ClusterModel&) = delete;

  [[nodiscard]] ClusterState initial_state();
  // Replaces the content of `successors` with the results of the possible steps, except those that a
  // reduction skips. Stops at the first step that violates a property, if there is one, and returns it.
  [[nodiscard]] std::optional<FailedStep> expand(const ClusterState& state,
                                                 std::vector<Successor>& successors);
  [[nodiscard]] CanonicalState canonical(const ClusterState& state);

  // Reductions::term_order assumes that the steps of any run can be sorted by term. If the search has found a
  // step for which that does not hold, the reduction is unsound, and this returns the reason, such as
  // "a node's term decreases".
  [[nodiscard]] const std::optional<std::string>& term_disorder() const { return term_disorder_; }

  [[nodiscard]] const Bounds& bounds() const { return bounds_; }
  [[nodiscard]] const Symmetry& symmetry() const { return symmetry_; }
  [[nodiscard]] MessageTable& messages() { return messages_; }
  [[nodiscard]] NodeTable& nodes() { return nodes_; }

 private:
  struct StoredHistory {
    History history;
    PerPermutation<std::optional<HistoryId>> images{};
  };

  void list_inputs(const ClusterState& state, NodeIndex actor, std::vector<Input>& inputs) const;
  // Returns the term below which the search explores no steps: a step is skipped if the node that takes it
  // ends up in a lower term. If Reductions::term_order is on, the result is the newest term that any node has
  // reached in `state`. Otherwise the result is 0, so no step is skipped for its term.
  [[nodiscard]] std::uint8_t open_term(const ClusterState& state) const;
  void verify_term_order(NodeStateId before, const Step& step, const Transition& transition);
  [[nodiscard]] std::expected<ClusterState, Problem> take(const ClusterState& before, const Step& step,
                                                          const Transition& transition);
  [[nodiscard]] std::optional<MessageId> pruned(MessageId id, const NodeFacts& receiver,
                                                std::uint8_t term) const;
  void prune_inbox(ClusterState& state, NodeIndex node);
  void send(ClusterState& state, MessageSetId sent);
  void respond_if_unchanged(ClusterState& state, NodeIndex node, MessageId message);
  [[nodiscard]] HistoryId intern(const History& history);
  [[nodiscard]] HistoryId image(HistoryId id, std::size_t permutation);

  Bounds bounds_;
  Reductions reductions_;
  Symmetry symmetry_;
  MessageTable messages_;
  LogTable logs_;
  NodeTable nodes_;
  Interner<HistoryId, History> history_ids_;
  IdTable<HistoryId, StoredHistory> histories_;
  // To reduce the number of states, the appends and heartbeats from a leader of a past term to one receiver
  // are replaced by a single message (see past_leader_message()). This array holds that message for each
  // sender and receiver.
  PerNode<PerNode<MessageId>> past_leader_messages_{};
  std::optional<std::string> term_disorder_;
  // These buffers avoid an allocation in each step.
  std::vector<Input> inputs_;
  std::vector<MessageId> kept_;
};

}  // namespace parley::lab::model_checker
