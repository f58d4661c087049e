// Defines the admin operations and their outcomes. An operator uses them to add, remove or replace a node, to
// transfer leadership, or to verify that all nodes have the same state. Only the leader runs them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"

namespace parley::node {

// Adds the node at `peer_address`, which must have this id and no data. The node starts as a learner and is
// promoted automatically once it has caught up. However, the second node of a cluster stays a learner until a
// third joins.
struct AddNode {
  base::NodeId id;
  std::string peer_address;  // HOST:PORT
  bool operator==(const AddNode&) const = default;
};

struct RemoveNode {
  base::NodeId id;
  // Removes the node even if the cluster tolerates a failure now, but would tolerate none afterwards. A
  // removal that leaves no reachable majority is always refused, because it could not be committed.
  bool force = false;
  bool operator==(const RemoveNode&) const = default;
};

// Demotes an unresponsive voter to a learner, so that it no longer counts towards a majority while its
// machine is being replaced. Changes nothing if the member is a learner already. The leader can promote the
// member again if it returns with its data.
//
// A node with the same id and no data can take the member's place with or without this operation. The member
// must have been unresponsive for at least 5 seconds, and the other voters must form a majority (see
// raft::MembershipPolicy::admit()).
struct ReplaceNode {
  base::NodeId id;
  bool operator==(const ReplaceNode&) const = default;
};

struct TransferLeadership {
  base::NodeId to;  // If none, the leader picks the best voter other than itself.
  bool operator==(const TransferLeadership&) const = default;
};

// Makes all nodes compare their state hashes (rule 13).
struct VerifyStates {
  bool operator==(const VerifyStates&) const = default;
};

using AdminOperation = std::variant<AddNode, RemoveNode, ReplaceNode, TransferLeadership, VerifyStates>;

// The membership change is committed, and applies from `position` on. If the members were already as
// requested, `position` is the last committed position.
struct MembersChanged {
  base::Position position;
  bool operator==(const MembersChanged&) const = default;
};
// The transfer succeeded, or the requested node was already the leader.
struct LeaderChanged {
  base::NodeId leader;
  std::uint64_t term = 0;
  bool operator==(const LeaderChanged&) const = default;
};

// The result of a state comparison for one node.
enum class StateMatch : std::uint8_t {
  same = 1,
  differs,       // The state differs from the majority's, so the node replaces it with a snapshot.
  disputed,      // The states differ, and no majority decides which is correct.
  not_reported,  // The node is reachable, but has not reported a comparable state hash.
  unreachable,
};
struct ComparedNode {
  base::NodeId id;
  StateMatch match = StateMatch::unreachable;
  bool operator==(const ComparedNode&) const = default;
};
struct StatesCompared {
  base::Position position;  // The entry at which the states were compared.
  std::vector<ComparedNode> nodes;
  bool operator==(const StatesCompared&) const = default;
};

// The reasons for refusing an admin operation. The operations to which a reason applies are in parentheses.
enum class AdminRefusal : std::uint8_t {
  not_leader = 1,         // This node is not the leader or is about to hand over. Ask the leader.
  already_member,         // A member already has this id (add).
  address_taken,          // Unused, because no operation checks for a duplicate address.
  too_many_members,       // The cluster has its maximum size (add).
  not_reached,            // The node does not respond (add, transfer).
  wrong_node,             // The node at the address has another id, or has data of its own (add).
  not_member,             // No member has this id (remove, replace, transfer).
  still_alive,            // The node is reachable and still has its log (replace).
  only_voter,             // No voter would be left (remove).
  loses_majority,         // Too few remaining voters are reachable and caught up (remove, replace).
  loses_fault_tolerance,  // One more failure would stop the cluster. `force` overrides this (remove).
  not_a_voter,            // The target is a learner (transfer).
  behind,                 // The target has not caught up (transfer).
  not_eligible,           // The target reports that it is not eligible to lead (transfer).
  none_eligible,          // No other voter is reachable, caught up and eligible to lead (transfer).
  change_in_progress,     // Too many admin operations are in progress, or an earlier change took too long.
  cannot_commit,          // The operation could not start in time, for example for lack of a majority.
  older_release,          // A member does not support state comparison, or its release is unknown (verify).
};
struct AdminRefused {
  AdminRefusal reason = AdminRefusal::not_leader;
  std::vector<base::NodeId> nodes{};  // Other nodes that caused the refusal, such as unreachable voters.
  bool operator==(const AdminRefused&) const = default;
};

// The operation started, but its result is unknown because the deadline passed, the term changed or this node
// stopped. The operation may have taken effect, or may still do so.
struct AdminOutcomeUnknown {
  bool operator==(const AdminOutcomeUnknown&) const = default;
};

using AdminOutcome =
    std::variant<MembersChanged, LeaderChanged, StatesCompared, AdminRefused, AdminOutcomeUnknown>;
using AdminCallback = std::move_only_function<void(AdminOutcome)>;

}  // namespace parley::node
