#include "cli/cluster/cluster_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "base/net/address.h"
#include "base/text/terminal_escaping.h"
#include "health/list_nodes.h"

namespace parley::cli {
namespace {

std::string role_name(v1::Role role) {
  switch (role) {
    case v1::ROLE_LEADER:
      return "leader";
    case v1::ROLE_CANDIDATE:
      return "candidate";
    case v1::ROLE_FOLLOWER:
      return "follower";
    default:
      return "?";
  }
}

std::string format_leader(const v1::GetStatusResponse& status) {
  return status.leader_id() == 0 ? "none" : std::to_string(status.leader_id());
}

std::string format_last_contact(const v1::Node& node) {
  if (!node.has_last_contact_ms()) {
    return "never seen";
  }
  return fmt::format("seen {:.1f} s ago", node.last_contact_ms() / 1000.0);
}

const v1::Node* find_node(const v1::GetStatusResponse& status, std::uint32_t id) {
  const auto found = std::ranges::find(status.nodes(), id, &v1::Node::id);
  return found == status.nodes().end() ? nullptr : &*found;
}

std::string format_addresses(const v1::Node* node) {
  if (node == nullptr) {
    return "";
  }
  return fmt::format("{:<22}  {}", base::escape_line(node->client_addr()),
                     base::escape_line(node->peer_addr()));
}

std::string responding_node_row(std::uint32_t id, const v1::GetStatusResponse& node_status,
                                const v1::Node* member) {
  const bool is_learner = member != nullptr && member->suffrage() == v1::SUFFRAGE_LEARNER;
  return fmt::format("{:>4}  {:<10}  {:>6}  {:>6}  {:>10}  {:>10}  {:<6}  {}", id,
                     is_learner ? "learner" : role_name(node_status.role()), node_status.term(),
                     format_leader(node_status), node_status.commit_index(), node_status.applied_index(),
                     node_status.writable() ? "yes" : "NO", format_addresses(member));
}

// Formats the row of a node that was queried but did not respond. The row shows what the leader knows about
// the node, because only the leader tracks replication progress. `leader` may be null.
std::string unresponsive_node_row(const v1::Node& node, const v1::GetStatusResponse* leader) {
  const v1::Node* const known = leader == nullptr ? nullptr : find_node(*leader, node.id());
  std::string description = "no response";
  if (known != nullptr) {
    description += "; " + format_last_contact(*known);
    // A new leader reports 0 until the node has acknowledged an entry.
    if (known->match_index() > 0) {
      description += fmt::format(", log stored up to {}", known->match_index());
    }
  }
  return fmt::format("{:>4}  {:<58}  {}", node.id(), description, format_addresses(&node));
}

// Formats the row of a node that was not queried, from the status of the node that was (`observer`).
std::string unqueried_node_row(const v1::Node& node, const v1::GetStatusResponse& observer) {
  const bool is_learner = node.suffrage() == v1::SUFFRAGE_LEARNER;
  const std::string role = is_learner ? "learner" : node.id() == observer.leader_id() ? "leader" : "follower";
  const std::string description =
      fmt::format("{}, according to node {}", node.healthy() ? "connected" : format_last_contact(node),
                  observer.node_id());
  return fmt::format("{:>4}  {:<10}  {:<46}  {}", node.id(), role, description, format_addresses(&node));
}

// `spare_voters` is the number of reachable voters minus the size of a majority.
std::string describe_tolerance(int spare_voters) {
  if (spare_voters < 0) {
    return "fewer than a majority of the voters are known to work";
  }
  return spare_voters == 0 ? "the chat stops if one more voter fails"
                           : fmt::format("the chat survives the loss of {} of the voters", spare_voters);
}

// A cluster with learners may tolerate fewer failures than its number of nodes suggests. Returns a note that
// says how many voters can fail, or an empty string if all nodes are voters. A voter counts as working if
// `status` reports it as healthy and `is_unresponsive(id)` is false.
std::string reduced_tolerance_note(const v1::GetStatusResponse& status,
                                   const std::function<bool(std::uint32_t)>& is_unresponsive) {
  std::vector<std::uint32_t> learners;
  std::vector<std::uint32_t> voters;
  int reachable_voters = 0;
  for (const v1::Node& node : status.nodes()) {
    if (node.suffrage() == v1::SUFFRAGE_LEARNER) {
      learners.push_back(node.id());
    } else {
      voters.push_back(node.id());
      const bool is_healthy = node.healthy() || node.id() == status.node_id();
      reachable_voters += is_healthy && !is_unresponsive(node.id()) ? 1 : 0;
    }
  }
  if (learners.empty()) {
    return "";
  }
  const int majority = static_cast<int>(voters.size()) / 2 + 1;
  return fmt::format(
      "only {} can vote, and {}; {} will vote {}", health::list_nodes(voters),
      describe_tolerance(reachable_voters - majority), health::list_nodes(learners),
      status.nodes_size() == 2 ? "when a third node joins" : "after connecting and catching up");
}

// Returns a note on the nodes that are in contact with `observer` but did not respond to this command, or an
// empty string if there are none.
std::string unreachable_nodes_note(const v1::GetStatusResponse& observer,
                                   const std::function<bool(std::uint32_t)>& is_unresponsive) {
  std::vector<std::uint32_t> ids;
  for (const v1::Node& node : observer.nodes()) {
    if (node.healthy() && is_unresponsive(node.id())) {
      ids.push_back(node.id());
    }
  }
  if (ids.empty()) {
    return "";
  }
  return fmt::format(
      "node {} is in contact with {}, which this command could not query; if that persists, check that this "
      "machine can reach the client ports above, and that the profile or --authority names the cluster's CA",
      observer.node_id(), health::list_nodes(ids));
}

// Returns the status of the node that claims to be leader in the highest term, or null if no node does.
const v1::GetStatusResponse* find_leader(const StatusByNode& statuses) {
  const v1::GetStatusResponse* leader = nullptr;
  for (const auto& [id, node_status] : statuses) {
    if (node_status.role() == v1::ROLE_LEADER && (leader == nullptr || node_status.term() > leader->term())) {
      leader = &node_status;
    }
  }
  return leader;
}

}  // namespace

StatusByNode query_all_nodes(const v1::GetStatusResponse& first, const client::ClientOptions& options,
                             std::chrono::milliseconds max_wait, const std::stop_token& stop) {
  std::set<std::string> seen_addresses;
  std::vector<base::Address> addresses;
  const auto add = [&](const base::Address& address) {
    if (seen_addresses.insert(base::to_string(address)).second) {
      addresses.push_back(address);
    }
  };
  std::ranges::for_each(options.servers, add);
  for (const v1::Node& node : first.nodes()) {
    if (const auto address = base::parse_address(node.client_addr());
        address && node.id() != first.node_id()) {
      add(*address);
    }
  }
  StatusByNode statuses;
  statuses.emplace(first.node_id(), first);
  std::mutex mutex;
  {
    std::vector<std::jthread> threads;
    for (const base::Address& address : addresses) {
      threads.emplace_back([&, address] {
        client::ClientOptions single_node_options = options;
        single_node_options.servers = {address};
        single_node_options.timeout = std::min(options.timeout, max_wait);
        single_node_options.connect_timeout = single_node_options.timeout;
        const client::CallOptions call{.stop = stop, .unreachable_timeout = std::chrono::milliseconds(0)};
        auto status = client::Client(single_node_options).get_status({}, call);
        // The first attempt checked the node's certificate against the host in `address`. But the operator
        // might have given all nodes one certificate that contains only a shared host name. So retry, and
        // check the certificate against the name of the first configured server.
        if (!status && single_node_options.tls) {
          single_node_options.tls->name = options.servers.front().host;
          status = client::Client(single_node_options).get_status({}, call);
        }
        if (status && status->cluster_id() == first.cluster_id()) {
          const std::scoped_lock lock(mutex);
          statuses.emplace(status->node_id(), *status);
        }
      });
    }
  }
  return statuses;
}

std::vector<std::string> format_status_table(const v1::GetStatusResponse& first, const StatusByNode& statuses,
                                             bool were_all_queried) {
  std::vector<std::string> lines;
  const std::string cluster =
      first.cluster_id().empty() ? "no cluster yet" : "cluster " + base::escape_line(first.cluster_id());
  lines.push_back(fmt::format("{}, parley {}", cluster, base::escape_line(first.version())));
  lines.push_back(fmt::format("{:>4}  {:<10}  {:>6}  {:>6}  {:>10}  {:>10}  {:<6}  {:<22}  {}", "node",
                              "role", "term", "leader", "committed", "applied", "writes", "clients",
                              "peers"));
  std::set<std::uint32_t> ids;
  for (const v1::Node& node : first.nodes()) {
    ids.insert(node.id());
  }
  for (const auto& [id, node_status] : statuses) {
    ids.insert(id);
  }
  const v1::GetStatusResponse* const leader = find_leader(statuses);
  for (const std::uint32_t id : ids) {
    const v1::Node* const member = find_node(first, id);
    if (const auto node_status = statuses.find(id); node_status != statuses.end()) {
      lines.push_back(responding_node_row(id, node_status->second, member));
    } else if (!were_all_queried) {
      lines.push_back(unqueried_node_row(*member, first));
    } else {
      lines.push_back(unresponsive_node_row(*member, leader));
    }
  }
  // The leader reports a node as healthy for a short time after that node has stopped.
  const auto is_unresponsive = [&](std::uint32_t id) { return were_all_queried && !statuses.contains(id); };
  const v1::GetStatusResponse& observer = leader != nullptr ? *leader : first;
  for (const std::string& note : {unreachable_nodes_note(observer, is_unresponsive),
                                  reduced_tolerance_note(observer, is_unresponsive)}) {
    if (!note.empty()) {
      lines.push_back(note);
    }
  }
  for (const auto& [id, node_status] : statuses) {
    if (!node_status.trouble().empty()) {
      lines.push_back(fmt::format("node {}: {}", id, base::escape_line(node_status.trouble())));
    }
  }
  return lines;
}

}  // namespace parley::cli
