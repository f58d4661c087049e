#include "health/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <functional>
#include <iterator>
#include <map>

#include "health/certificate_diagnosis.h"
#include "health/list_nodes.h"
#include "health/port_diagnosis.h"

namespace parley::health {
namespace {

constexpr double kMiB = 1024 * 1024;
constexpr double kLowFreeSpace_bytes = 1024 * kMiB;
constexpr double kSlowSync_s = 0.05;
constexpr double kMaxClockSkew_s = 5;

// The result of one check of one node, or nullopt if the check passed. diagnose() fills in the subject and
// puts "node N" before the description.
using CheckResult = std::optional<Finding>;

CheckResult make_finding(Health health, std::string description, std::string remedy,
                         std::string command = {}) {
  return Finding{{}, health, std::move(description), std::move(remedy), std::move(command)};
}

std::string describe_no_writes(const std::vector<NodeObservation>& nodes, const Observer& observer) {
  const auto voters = std::ranges::count_if(nodes, &NodeObservation::is_voter);
  const auto reachable = std::ranges::count_if(nodes, [](const NodeObservation& node) {
    return node.is_voter && (node.report || node.is_in_contact);
  });
  const auto majority = voters / 2 + 1;
  std::string description = observer.node + " does not accept writes";
  if (reachable < majority) {
    description +=
        fmt::format("; reachable voters: {} of {}, but a majority needs {}", reachable, voters, majority);
  }
  return description;
}

// Returns the remedy for a cluster that accepts no writes. It suggests `--recover-alone` only if no majority
// of the voters is running with this cluster's data, because that command would split a working cluster.
std::string remedy_for_no_writes(const std::vector<NodeObservation>& nodes) {
  const auto lacks_data = [](const NodeObservation& node) {
    return node.report && node.report->lacks_our_data();
  };
  const auto is_running = [&](const NodeObservation& node) {
    return node.report ? !lacks_data(node) : node.is_in_contact;
  };
  if (std::ranges::any_of(nodes, [&](const NodeObservation& node) {
        return is_running(node) && node.report && node.report->is_writable;
      })) {
    return "other nodes accept writes; check this node's log and its connection to their peer ports";
  }
  const auto voters = std::ranges::count_if(nodes, &NodeObservation::is_voter);
  const auto running_voters = std::ranges::count_if(
      nodes, [&](const NodeObservation& node) { return node.is_voter && is_running(node); });
  if (2 * running_voters > voters) {
    return "a majority is running; see the findings below, and the nodes' logs";
  }
  const auto voters_without_data = std::ranges::count_if(
      nodes, [&](const NodeObservation& node) { return node.is_voter && lacks_data(node); });
  if (2 * voters_without_data >= voters) {
    return "at least half of the voters are running without this cluster's data, so no majority is left to "
           "let them rejoin; check their data disks; if their data is lost, see --recover-alone in the "
           "manual's page \"Recover from a disaster\"";
  }
  return "start the missing nodes; if they are already running, check the network and the firewall between "
         "the nodes; if a majority is permanently lost, see --recover-alone in the manual's page \"Recover "
         "from a disaster\"";
}

Finding check_majority(const std::vector<NodeObservation>& nodes, bool is_writable,
                       const Observer& observer) {
  const auto voters = std::ranges::count_if(nodes, &NodeObservation::is_voter);
  const auto working = std::ranges::count_if(nodes, [](const NodeObservation& node) {
    return node.is_voter &&
           (node.report ? node.report->is_writable && !node.report->is_in_other_cluster : node.is_in_contact);
  });
  const auto spare = working - (voters / 2 + 1);
  if (!is_writable) {
    return {"majority", Health::wrong, describe_no_writes(nodes, observer), remedy_for_no_writes(nodes)};
  }
  if (spare <= 0) {
    const auto is_down = [](const NodeObservation& node) { return !node.report && !node.is_in_contact; };
    // A learner that is down also counts as missing, unless it is the second of two nodes, which never votes.
    const bool has_missing_nodes =
        working < voters || (nodes.size() > 2 && std::ranges::any_of(nodes, is_down));
    return {
        "majority", Health::warning,
        fmt::format("working voters: {} of {}; one more failure will stop the chat", working, voters),
        has_missing_nodes
            ? "start the missing nodes; replace a node only if its machine or its data is permanently lost"
            : "add nodes with parley cluster invite or parleyd --join; three nodes tolerate one failure",
        has_missing_nodes ? "systemctl start parleyd" : "parley cluster invite"};
  }
  return {"majority",
          Health::ok,
          fmt::format("working voters: {} of {}; {} can fail", working, voters, spare),
          {}};
}

CheckResult check_readiness(const NodeReport& node) {
  if (node.is_in_other_cluster) {
    return make_finding(
        Health::wrong,
        "belongs to another cluster, so its users and this cluster's users cannot see each other",
        "back up the cluster that you want to give up, then start its nodes with --join and an empty --data "
        "folder");
  }
  return node.problems.empty() ? CheckResult()
                               : make_finding(Health::wrong, "reports: " + describe_problems(node),
                                              "see that node's log for details", kShowLogCommand);
}

CheckResult check_disk(const NodeReport& node) {
  if (node.is_disk_full || node.free_bytes.value_or(kLowFreeSpace_bytes) < kLowFreeSpace_bytes) {
    return make_finding(node.is_disk_full ? Health::wrong : Health::warning,
                        fmt::format("has {:.0f} MiB free", node.free_bytes.value_or(0) / kMiB),
                        "free up space, or move the node to a larger disk");
  }
  if (node.mean_sync_s > kSlowSync_s) {
    return make_finding(Health::warning,
                        fmt::format("takes {:.0f} ms per disk write", *node.mean_sync_s * 1'000),
                        "move its data to a local disk that no other program keeps busy");
  }
  return {};
}

CheckResult check_files(const NodeReport& node) {
  if (node.is_file_disk_full) {
    return make_finding(
        Health::wrong, "has no free space for more files",
        "free up space on the disk of its blobs folder, and do not wipe or remove any other node until then");
  }
  return node.missing_chunks == 0
             ? CheckResult()
             : make_finding(Health::wrong,
                            fmt::format("is missing about {:.0f} file chunk{}", node.missing_chunks,
                                        node.missing_chunks == 1 ? "" : "s"),
                            "do not wipe or remove any node now; run parley cluster verify to copy the "
                            "chunks or list the lost files",
                            "parley cluster verify");
}

CheckResult check_clock(const NodeReport& node, const Observer& observer) {
  const double ahead_s = node.clock_ahead_s.value_or(0);
  if (std::abs(ahead_s) <= kMaxClockSkew_s) {
    return {};
  }
  return make_finding(Health::warning,
                      fmt::format("is {:.0f} s {} {}", std::abs(ahead_s), ahead_s > 0 ? "ahead of" : "behind",
                                  observer.machine),
                      "run timedatectl set-ntp true on both machines", "timedatectl set-ntp true");
}

Finding check_versions(const std::vector<NodeObservation>& nodes) {
  const auto is_older = [](const std::string& one, const std::string& other) {
    return ::strverscmp(one.c_str(), other.c_str()) < 0;
  };
  std::map<std::string, std::vector<std::uint32_t>, decltype(is_older)> by_version;
  for (const NodeObservation& node : nodes) {
    if (node.report) {
      by_version[node.report->version].push_back(node.id);
    }
  }
  std::vector<std::string> lines;
  for (const auto& [version, ids] : by_version) {
    lines.push_back(fmt::format("{} on {}", version, list_nodes(ids)));
  }
  const bool differ = lines.size() > 1;
  return {"versions", differ ? Health::warning : Health::ok, fmt::to_string(fmt::join(lines, "; ")),
          differ ? "upgrade the other nodes to " + by_version.rbegin()->first + ", one at a time" : "",
          differ ? "parley cluster may-restart --wait" : ""};
}

struct NodeCheck {
  const char* subject;
  std::function<CheckResult(const NodeReport&)> run;
  std::string ok_text;
};

std::vector<NodeCheck> node_checks(const Observer& observer) {
  return {{"nodes", check_readiness, "no node reports a problem"},
          {"disk", check_disk, "free space is sufficient, and log writes are fast enough"},
          {"files", check_files, "no node is missing an uploaded file"},
          {"clock", [observer](const NodeReport& node) { return check_clock(node, observer); },
           "the clocks are within 5 s of " + observer.machine + "'s"}};
}

// Returns text such as " (node 3 could not be checked)", or an empty string if every node has sent a report.
std::string name_unchecked_nodes(const std::vector<NodeObservation>& nodes) {
  std::vector<std::uint32_t> ids;
  for (const NodeObservation& node : nodes) {
    if (!node.report) {
      ids.push_back(node.id);
    }
  }
  return ids.empty() ? std::string() : fmt::format(" ({} could not be checked)", list_nodes(ids));
}

// `paths` can include another cluster's marker file, which protects that cluster's blobs. The marker gets a
// finding of its own, because deleting that empty file makes the node delete those blobs.
void add_set_aside_findings(std::uint32_t node_id, const std::vector<std::string>& paths,
                            std::vector<Finding>& findings) {
  std::vector<std::string> copies;
  std::vector<std::string> markers;
  for (const std::string& path : paths) {
    (path.starts_with("blobs/of-cluster-") ? markers : copies).push_back(path);
  }
  if (!copies.empty()) {
    findings.push_back({kCopiesSubject, Health::warning,
                        fmt::format("node {} keeps old copies of its data, which may still contain messages "
                                    "and files that have since been deleted: {}",
                                    node_id, fmt::join(copies, ", ")),
                        "delete them from that node's data folder when you no longer need them"});
  }
  if (!markers.empty()) {
    findings.push_back(
        {kCopiesSubject, Health::warning,
         fmt::format("node {} deletes no uploaded files, not even erased ones, because its blobs folder may "
                     "hold files of another cluster",
                     node_id),
         fmt::format(
             "save any of that cluster's files that you still need, and then delete {} from the node's data "
             "folder; the node then deletes all files that this chat does not use",
             fmt::join(markers, " and "))});
  }
}

}  // namespace

std::vector<Finding> diagnose(const std::vector<NodeObservation>& nodes, bool is_writable,
                              const Observer& observer, bool is_ca_rotating) {
  std::vector<Finding> findings = {check_majority(nodes, is_writable, observer)};
  std::ranges::move(diagnose_ports(nodes, is_writable, is_ca_rotating, observer.machine),
                    std::back_inserter(findings));
  if (std::ranges::none_of(nodes, [](const NodeObservation& node) { return node.report.has_value(); })) {
    return findings;
  }
  for (const NodeCheck& check : node_checks(observer)) {
    for (const NodeObservation& node : nodes) {
      if (const CheckResult found = node.report ? check.run(*node.report) : CheckResult()) {
        findings.push_back({check.subject, found->health,
                            fmt::format("node {} {}", node.id, found->description), found->remedy,
                            found->command});
      }
    }
    if (findings.back().subject != check.subject) {
      findings.push_back({check.subject, Health::ok, check.ok_text + name_unchecked_nodes(nodes), {}});
    }
  }
  std::ranges::move(diagnose_certificates(nodes, is_ca_rotating), std::back_inserter(findings));
  findings.push_back(check_versions(nodes));
  for (const NodeObservation& node : nodes) {
    if (node.report) {
      add_set_aside_findings(node.id, node.report->set_aside_copies, findings);
    }
  }
  return findings;
}

Finding diagnose_non_member(const std::string& trouble) {
  const std::string not_a_member = "is not a member of a cluster yet";
  std::string description = "the node on this machine " + not_a_member;
  if (!trouble.empty() && !trouble.ends_with(not_a_member)) {
    description += ": " + trouble;
  }
  return {"majority", Health::wrong, std::move(description),
          "start the other nodes; check that no running node has the same --id, and that --join or --cluster "
          "names the peer ports of running nodes; run doctor on a member to check the cluster itself"};
}

std::optional<Finding> diagnose_removal(const std::vector<NodeObservation>& nodes, std::uint32_t self) {
  bool is_omitted = false;
  for (const NodeObservation& node : nodes) {
    // A node that does not accept writes may be cut off, so its list of members may be out of date.
    if (node.report && node.report->is_writable && !node.report->lacks_our_data() &&
        !node.report->member_ids.empty()) {
      if (std::ranges::count(node.report->member_ids, self) > 0) {
        return std::nullopt;
      }
      is_omitted = true;
    }
  }
  if (!is_omitted) {
    return std::nullopt;
  }
  return Finding{
      "majority", Health::wrong,
      fmt::format("the node on this machine is no longer a member: the other nodes accept writes, "
                  "and do not list node {}",
                  self),
      "stop this node, and take its machine out of the DNS records or the load balancer; run doctor "
      "on a member to check the cluster itself"};
}

Finding diagnose_admins(bool has_admin) {
  if (has_admin) {
    return {"admins", Health::ok, "at least one account is an admin", {}};
  }
  return {"admins", Health::warning, "no account is an admin",
          "run parley admin make-admin NAME with the same --data as this command"};
}

}  // namespace parley::health
