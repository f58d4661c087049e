#include "health/port_diagnosis.h"

#include <fmt/format.h>

#include <map>
#include <variant>

#include "health/list_nodes.h"

namespace parley::health {
namespace {

constexpr const char* kSubject = "ports";

// Returns the remedy for `node`, whose ports cannot be reached. If the local node cannot write (`is_writable`
// is false), the local node may be the one that is cut off. The remedy then does not suggest replacing
// `node`, which may well be running.
std::string remedy_for_closed_ports(const NodeObservation& node, bool is_writable, bool is_ca_rotating) {
  if (node.report) {
    return "the node is running; check its addresses, DNS and the firewall";
  }
  // A node still counts as in contact for about a second after it has stopped.
  if (node.is_in_contact) {
    return "the node was running a moment ago; if it has just stopped, start it; otherwise check its "
           "addresses, DNS and the firewall";
  }
  if (!is_writable) {
    return "start it if it is stopped; if it has moved, put the current address of any member in the join "
           "setting of the node that cannot reach it";
  }
  if (node.is_address_taken) {
    return fmt::format(
        "if the node at that address has replaced node {0}, run parley cluster remove {0}; if node {0} still "
        "has its data, start it at another address with parley setup --address",
        node.id);
  }
  // A node aborts if a majority of the voters has restarted from old copies of their data. The observer
  // cannot see why a node has stopped, so the remedy always warns against wiping the node.
  constexpr const char* kStartAndReadLog =
      "start the node, or restart it if it hangs; if its log says \"do not wipe this node\", do not "
      "replace or remove it";
  if (is_ca_rotating) {
    return fmt::format(
        "{}; if its machine is lost, run parley cluster remove {}, because the CA rotation waits for every "
        "member, and no new machine can join until the rotation has finished",
        kStartAndReadLog, node.id);
  }
  return fmt::format(
      "{0}; if its machine is lost, run parley cluster replace {1} (unless you already have), and then "
      "parley cluster invite --id {1} for a new machine",
      kStartAndReadLog, node.id);
}

// Builds the finding for each cause of an AddressProblem. An advertised address may lead to a removed
// machine, a proxy or a member's second network interface, so the remedies must fit each of these.
struct AddressProblemDescriber {
  std::string flag;
  std::string setting;  // For example, "--advertise-http chat.example.org:443 of nodes 1, 2".

  Finding operator()(const AddressProblem::RemovedNode& node) const {
    return {kSubject, Health::wrong,
            fmt::format("{} leads through {} to node {}, which is no longer a member", setting, node.host,
                        node.id),
            fmt::format("stop node {} on its machine; then {}", node.id, remedy_for_removed_machine())};
  }

  Finding operator()(const AddressProblem::UnknownHost& unknown) const {
    return {
        kSubject, Health::wrong,
        fmt::format("{} does not respond, and its host {} is not the peer address of any member", setting,
                    unknown.host),
        fmt::format("if the host is a proxy or a floating address, check that it is up and reaches a node "
                    "that is ready, and check the firewall; if it is a machine that was removed from the "
                    "cluster, {}",
                    remedy_for_removed_machine())};
  }

  Finding operator()(AddressProblem::SharedAddressClosed /*cause*/) const {
    return {kSubject, Health::wrong, setting + " does not respond",
            "start the node or the proxy to which this address leads; if it is running, check DNS, the "
            "firewall, and whether the proxy reaches a node that is ready"};
  }

  Finding operator()(AddressProblem::ProxyError error) const {
    return {kSubject, Health::wrong,
            fmt::format("{} responds with HTTP status {}", setting, error.http_status),
            "the proxy at this address probably reaches no node that is ready; check the proxy's log and its "
            "list of nodes"};
  }

  [[nodiscard]] std::string remedy_for_removed_machine() const {
    return fmt::format(
        "take that machine out of the DNS records or the load balancer, or correct {} if it names the "
        "machine",
        flag);
  }
};

}  // namespace

std::vector<Finding> diagnose_ports(const std::vector<NodeObservation>& nodes, bool is_writable,
                                    bool is_ca_rotating, const std::string& observing_machine) {
  std::vector<Finding> findings;
  // Usually all nodes advertise the same web address, so each problem gets one finding that names those
  // nodes.
  std::map<AddressProblem, std::vector<std::uint32_t>> advertisers;
  for (const NodeObservation& node : nodes) {
    if (!node.closed_ports.empty()) {
      findings.push_back(
          {kSubject, Health::wrong,
           fmt::format("node {} does not respond at {}", node.id, fmt::join(node.closed_ports, ", ")),
           remedy_for_closed_ports(node, is_writable, is_ca_rotating)});
    }
    for (const AddressProblem& problem : node.address_problems) {
      advertisers[problem].push_back(node.id);
    }
  }
  for (const auto& [problem, ids] : advertisers) {
    const AddressProblemDescriber describe{
        .flag = problem.flag,
        .setting = fmt::format("{} {} of {}", problem.flag, problem.address, list_nodes(ids))};
    findings.push_back(std::visit(describe, problem.cause));
  }
  if (findings.empty()) {
    findings.push_back({kSubject, Health::ok, "all are reachable from " + observing_machine, {}});
  }
  return findings;
}

}  // namespace parley::health
