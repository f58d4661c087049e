// Reads the internal state of a raft::Core, and reduces a node to a key: a byte string that is equal for two
// nodes only if they will behave alike in the model. This is the only part of the model checker that includes
// the core's private headers, and it changes nothing. All functions are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lab/model_checker/model_node.h"
#include "raft/core.h"

namespace parley::lab::model_checker {

[[nodiscard]] raft::HardState hard_state_of(const raft::Core& core);
// Returns the log in memory, which may be ahead of the disk.
[[nodiscard]] std::vector<raft::Entry> entries_of(const raft::Core& core);
// Returns the number of the leader's latest round of heartbeats. `core` must be the leader.
[[nodiscard]] std::uint64_t heartbeat_round(const raft::Core& core);

// A node's *key* holds the parts of the node's state that decide its future behaviour. The search treats two
// node states with the same key as the same state. The key leaves out ticks and timers, because no timer
// expires by itself in the model. It also leaves out the random generator, which chooses the election
// timeouts. The key lists the unsynced storage batches in order, and leaves out their numbers.
struct NodeKey {
  // The term, and the parts that a new term does not reset: the log in memory and on disk, the commit index
  // and the unsynced batches.
  std::string lasting;
  // The parts that a new term resets: the role with its data, and the node's vote in memory and on disk.
  std::string in_term;
  // The outgoing messages that are held back until a batch is synced. A new term discards them.
  std::string held;
};

// Returns the key by which the search recognizes equal states of a node. Returns nullopt if two equal
// messages wait for the same batch to be synced, and the search then skips this state. Duplicated requests
// could otherwise make the queue of waiting messages grow without bound.
[[nodiscard]] std::optional<NodeKey> key_of(const ModelNode& node);

}  // namespace parley::lab::model_checker
