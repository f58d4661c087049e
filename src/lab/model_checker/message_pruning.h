// Decides which messages can never have an effect again. Once they are removed, states that differ only in
// such messages become equal. These decisions rest on assumptions about how raft::Core behaves. To check the
// assumptions, the tests compare a search that removes the messages with a search that keeps them.
// All functions are pure.
#pragma once

#include <cstdint>

#include "lab/model_checker/bounds.h"
#include "lab/model_checker/node_table.h"
#include "raft/message.h"

namespace parley::lab::model_checker {

enum class Relevance : std::uint8_t {
  current,
  // The message is an append or a heartbeat from the leader of a past term. The receiver only responds with
  // its own term, so all such messages from one sender to one receiver are interchangeable.
  from_past_leader,
  obsolete,
};

// Decides whether `message` can still have an effect on `receiver`. `open_term` is the search's lower
// bound on terms: the search skips every step that leaves the acting node in an older term (see
// ClusterModel::open_term()).
[[nodiscard]] Relevance relevance_of(const raft::Message& message, const NodeFacts& receiver,
                                     std::uint8_t open_term, const Bounds& bounds);

// Returns the heartbeat that replaces every append and heartbeat that a past leader sent to one node.
[[nodiscard]] raft::Message past_leader_message(NodeIndex from, NodeIndex to);

}  // namespace parley::lab::model_checker
