// ModelNode is one node of the model: a real raft::Core, its disk, and the batches that are not synced yet.
// It is a value, and a step returns a new value. It drives the core only through the core's public methods.
// Not thread-safe.
//
// No timer of the core ever expires by itself. Each effect of time is an event that the search may choose.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lab/model_checker/bounds.h"
#include "lab/model_checker/model_checker.h"
#include "lab/model_checker/node_ids.h"
#include "raft/core.h"

namespace parley::lab::model_checker {

enum class EventKind : std::uint8_t {
  receive,
  // The lease (the time after contact with a leader, in which a node grants no votes) expires, and then a
  // vote or pre-vote request arrives. An expired lease matters only for such a request, so the two are one
  // event.
  receive_after_lease,
  // The node acts as if its election timer had fired, and campaigns. A leader steps down before it campaigns,
  // as if it had lost contact with its quorum. A leader with unsynced changes to its log, term or vote only
  // steps down, because a node does not campaign until such changes are synced.
  election_timeout,
  sync,  // The oldest unsynced batch reaches the disk.
  heartbeat,
  propose,
  crash,  // The node loses its memory, its unsynced batches and its state machine, and restarts.
  change_membership,
  transfer_leadership,
};

struct Event {
  EventKind kind = EventKind::receive;
  const raft::Message* message = nullptr;  // The message to receive.
  NodeSet nodes = 0;                       // The new voters, or the target of the leadership transfer.
};

struct Problem {
  Property property = Property::core_invariants;
  std::string explanation;
};

struct Disk {
  raft::HardState hard_state;
  std::vector<raft::Entry> entries;
};

struct NodeStep;

class ModelNode {
 public:
  // `bounds` must outlive the node and its copies.
  ModelNode(const Bounds& bounds, NodeIndex index);

  // Returns the result of applying `event` to a copy of this node. Returns nullopt in these cases:
  // - The event cannot happen in this state, or the core refuses the event's command or membership change.
  // - The event would exceed the bound on terms or heartbeats.
  // - The event is a redundant receive_after_lease: its vote request changes neither the node's term nor its
  //   vote, so a plain receive event produces the same response.
  // Some bounds, such as the number of crashes, apply to the whole run. ClusterModel enforces those.
  [[nodiscard]] std::optional<NodeStep> step(const Event& event) const;

  [[nodiscard]] const raft::Core& core() const { return core_; }
  [[nodiscard]] const Disk& disk() const { return disk_; }
  [[nodiscard]] const std::vector<raft::StorageBatch>& unsynced() const { return unsynced_; }

 private:
  [[nodiscard]] bool is_possible(const Event& event) const;
  // Returns false if the core refuses a command or a membership change, or if receive_after_lease() finds the
  // event redundant.
  [[nodiscard]] bool apply(const Event& event);
  void expire_lease();
  void time_out();
  [[nodiscard]] bool receive_after_lease(const raft::Message& message);
  [[nodiscard]] bool change_membership(NodeSet voters);
  void sync_oldest_batch();
  // Carries out the core's outputs until there are no more.
  void drain(std::vector<raft::Message>& sent, std::optional<Problem>& problem);

  const Bounds* bounds_;
  Disk disk_;
  std::vector<raft::StorageBatch> unsynced_;  // Oldest first.
  raft::Core core_;
  raft::Index applied_;
};

struct NodeStep {
  ModelNode node;
  std::vector<raft::Message> sent;
  std::optional<Problem> problem;  // Set if the core delivered a wrong entry to the state machine.
};

}  // namespace parley::lab::model_checker
