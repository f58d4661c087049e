#include "service/handlers/admin_operation_errors.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace parley::service {
namespace {

using base::Code;
using node::AdminRefusal;

// The node that an admin operation is about.
struct OperationTarget {
  std::uint32_t id = 0;  // Zero if the operation names no node, as in a transfer to the best candidate.
  std::string address;   // Set only for a node that is being added.
};

OperationTarget target_of(const node::AdminOperation& operation) {
  if (const auto* add = std::get_if<node::AddNode>(&operation)) {
    return {.id = add->id.value(), .address = add->peer_address};
  }
  if (const auto* remove = std::get_if<node::RemoveNode>(&operation)) {
    return {.id = remove->id.value(), .address = {}};
  }
  if (const auto* replace = std::get_if<node::ReplaceNode>(&operation)) {
    return {.id = replace->id.value(), .address = {}};
  }
  const auto* transfer = std::get_if<node::TransferLeadership>(&operation);
  return {.id = transfer == nullptr ? 0 : transfer->to.value(), .address = {}};
}

// Returns text such as "node 2 is" or "nodes 2, 3 are".
std::string format_nodes_with_verb(const std::vector<base::NodeId>& nodes) {
  std::vector<std::uint32_t> ids;
  ids.reserve(nodes.size());
  for (const base::NodeId id : nodes) {
    ids.push_back(id.value());
  }
  return fmt::format("{} {} {}", ids.size() == 1 ? "node" : "nodes", fmt::join(ids, ", "),
                     ids.size() == 1 ? "is" : "are");
}

// Returns a clause that lists the unreachable or lagging nodes, or an empty string if there are none.
std::string describe_unreachable(const std::vector<base::NodeId>& nodes) {
  return nodes.empty() ? "" : fmt::format(": {} unreachable or lagging", format_nodes_with_verb(nodes));
}

struct ErrorTemplate {
  Code code;
  std::string_view reason;
  // A format string. {0} is the target's id, {1} is its address, and {2} is the clause from
  // describe_unreachable().
  std::string_view message;
};

ErrorTemplate template_for_add(AdminRefusal refusal) {
  switch (refusal) {
    case AdminRefusal::already_member:
      return {Code::already_exists, "ALREADY_MEMBER",
              "Node {0} is already a member. Give the new node a different id, or replace node {0} if it has "
              "lost its data."};
    case AdminRefusal::address_taken:
      return {Code::already_exists, "ADDRESS_TAKEN",
              "Another member already uses the address {1}. Specify the address of the new node."};
    case AdminRefusal::too_many_members:
      return {Code::failed_precondition, "TOO_MANY_MEMBERS",
              "The cluster already has the maximum number of nodes. Remove a node first."};
    case AdminRefusal::wrong_node:
      return {Code::failed_precondition, "WRONG_NODE",
              "The node at {1} cannot be added as node {0}: it has a different id, already has data, or uses "
              "TLS although the cluster does not. Start it with --id {0} and an empty --data folder, and "
              "with --tls only if the cluster uses TLS."};
    default:
      return {Code::unavailable, "NOT_REACHED",
              "Cannot reach a new node {0} at {1}. Start it there first, with --join and the peer address of "
              "a member, and with --tls if the cluster uses TLS. If the cluster's CA is being rotated, wait "
              "until the rotation has finished."};
  }
}

ErrorTemplate template_for_removal(AdminRefusal refusal) {
  switch (refusal) {
    case AdminRefusal::still_alive:
      return {
          Code::failed_precondition, "STILL_ALIVE",
          "Node {0} is still running and has its data. Stop it before replacing it, or remove it instead."};
    case AdminRefusal::only_voter:
      return {Code::failed_precondition, "ONLY_VOTER",
              "Node {0} is the only voter, so the cluster cannot run without it. Add another node first."};
    case AdminRefusal::loses_majority:
      return {Code::failed_precondition, "LOSES_MAJORITY",
              "Without node {0}, the cluster would have no majority{2}. Bring the missing nodes back first."};
    default:
      return {Code::failed_precondition, "LOSES_SPARE",
              "Without node {0}, the next failure would stop the cluster{2}. Add a node or bring one back "
              "first, or use --force to remove it anyway."};
  }
}

ErrorTemplate template_for_transfer(AdminRefusal refusal) {
  switch (refusal) {
    case AdminRefusal::not_reached:
      return {Code::unavailable, "NOT_REACHED",
              "The leader cannot reach node {0}. Bring it back first, or choose another node."};
    case AdminRefusal::not_a_voter:
      return {Code::failed_precondition, "NOT_A_VOTER",
              "Node {0} is not a voter, so it cannot lead. It becomes a voter automatically once it has "
              "caught up and the cluster has at least three nodes."};
    case AdminRefusal::behind:
      return {Code::unavailable, "BEHIND", "Node {0} has not caught up yet. Try again in a moment."};
    case AdminRefusal::not_eligible:
      return {Code::unavailable, "NOT_FIT",
              "Node {0} reports that it is not eligible to lead; see its log for the reason. Choose another "
              "node."};
    default:
      return {Code::unavailable, "NOBODY_FIT",
              "No other node can lead right now. Check the cluster status to see which nodes are reachable."};
  }
}

ErrorTemplate template_for(const node::AdminOperation& operation, AdminRefusal refusal) {
  switch (refusal) {
    case AdminRefusal::not_leader:
      return {Code::unavailable, "NO_LEADER", "This node is not the leader. Try again."};
    case AdminRefusal::not_member:
      return {Code::not_found, "NOT_A_MEMBER",
              "Node {0} is not a member of this cluster. Check the cluster status for the list of members."};
    case AdminRefusal::change_in_progress:
      return {Code::unavailable, "CHANGE_IN_PROGRESS",
              "Other admin operations are in progress. Try again in a moment."};
    case AdminRefusal::cannot_commit:
      return {Code::unavailable, "NO_MAJORITY",
              "The leader cannot reach a majority of the nodes{2}. Bring the missing nodes back first."};
    case AdminRefusal::older_release:
      return {
          Code::unavailable, "OLDER_RELEASE",
          "Not every node has confirmed that it supports this operation{2}. Start or upgrade those nodes."};
    default:
      break;
  }
  if (std::holds_alternative<node::AddNode>(operation)) {
    return template_for_add(refusal);
  }
  return std::holds_alternative<node::TransferLeadership>(operation) ? template_for_transfer(refusal)
                                                                     : template_for_removal(refusal);
}

}  // namespace

base::Error to_error(const node::AdminOperation& operation, const node::AdminRefused& refused) {
  const ErrorTemplate error_template = template_for(operation, refused.reason);
  const auto [id, address] = target_of(operation);
  return base::refused(
      error_template.code, std::string(error_template.reason),
      fmt::format(fmt::runtime(error_template.message), id, address, describe_unreachable(refused.nodes)));
}

}  // namespace parley::service
