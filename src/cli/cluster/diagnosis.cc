#include "cli/cluster/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <map>

namespace parley::cli {
namespace {

constexpr double kMiB = 1024 * 1024;
constexpr double kLittleRoom_bytes = 1024 * kMiB;
constexpr double kSlowSync_s = 0.05;
constexpr double kClockApart_s = 5;
constexpr double kOneDay_s = 86'400;
constexpr double kRenewWithin_s = 14 * kOneDay_s;

// The result of one check of one node, or nullopt if the check passed. diagnose() fills in the subject and
// puts "node N" before the description.
using Complaint = std::optional<Finding>;

Complaint complain(Health health, std::string what, std::string cure) {
  return Finding{{}, health, std::move(what), std::move(cure)};
}

// Recovery from one survivor would split a cluster that is still running, so it is suggested only if no
// majority of the voters responds.
std::string cure_for_no_writes(const std::vector<NodeSeen>& nodes) {
  const auto is_running = [](const NodeSeen& node) {
    return node.report ? !node.report->is_foreign : node.is_heard;
  };
  if (std::ranges::any_of(nodes, [&](const NodeSeen& node) {
        return is_running(node) && node.report && node.report->is_writable;
      })) {
    return "other nodes accept writes; check this node's log and its connection to their peer ports";
  }
  const auto running_voters =
      std::ranges::count_if(nodes, [&](const NodeSeen& node) { return node.is_voter && is_running(node); });
  return 2 * running_voters > std::ranges::count_if(nodes, &NodeSeen::is_voter)
             ? "a majority is running; see the findings below, and the nodes' logs"
             : "start the missing nodes; if most are gone for good, see --recover-alone in the manual";
}

Finding of_majority(const std::vector<NodeSeen>& nodes, bool is_writable) {
  const auto voters = std::ranges::count_if(nodes, &NodeSeen::is_voter);
  const auto living = std::ranges::count_if(nodes, [](const NodeSeen& node) {
    return node.is_voter &&
           (node.report ? node.report->is_writable && !node.report->is_foreign : node.is_heard);
  });
  const auto spare = living - (voters / 2 + 1);
  if (!is_writable) {
    return {"majority", Health::wrong, "the node on this machine takes no writes", cure_for_no_writes(nodes)};
  }
  if (spare <= 0) {
    return {"majority", Health::warning,
            fmt::format("voters at work: {} of {}; the next failure stops the chat", living, voters),
            living < voters ? "start the missing nodes"
                            : "add nodes with parleyd --join: three survive one failure"};
  }
  return {"majority",
          Health::ok,
          fmt::format("voters at work: {} of {}; {} may fail", living, voters, spare),
          {}};
}

Complaint of_troubles(const NodeReport& node) {
  if (node.is_foreign) {
    return complain(Health::wrong, "is of another cluster: people there and here do not see each other",
                    "back up the side that is not to count, then let its nodes --join with an empty --data");
  }
  return node.troubles.empty()
             ? Complaint()
             : complain(Health::wrong, fmt::format("says: {}", fmt::join(node.troubles, "; ")),
                        "its log tells more");
}

Complaint of_disk(const NodeReport& node) {
  if (node.is_disk_full || node.free_bytes.value_or(kLittleRoom_bytes) < kLittleRoom_bytes) {
    return complain(node.is_disk_full ? Health::wrong : Health::warning,
                    fmt::format("has {:.0f} MiB free", node.free_bytes.value_or(0) / kMiB),
                    "free space, or give it a larger disk");
  }
  if (node.sync_s > kSlowSync_s) {
    return complain(Health::warning, fmt::format("takes {:.0f} ms for a write", *node.sync_s * 1'000),
                    "give it a local disk that nothing else keeps busy");
  }
  return {};
}

Complaint of_files(const NodeReport& node) {
  if (node.is_file_disk_full) {
    return complain(
        Health::wrong, "has no free space for more files",
        "free space on the disk of its blobs folder, and wipe or remove no other node until then");
  }
  return node.lacking_chunks == 0
             ? Complaint()
             : complain(Health::wrong, fmt::format("lacks about {:.0f} chunks of files", node.lacking_chunks),
                        "wipe or remove no node now; parley cluster verify copies the chunks, or lists the "
                        "lost files");
}

Complaint of_clock(const NodeReport& node) {
  const double ahead_s = node.clock_ahead_s.value_or(0);
  if (std::abs(ahead_s) <= kClockApart_s) {
    return {};
  }
  return complain(
      Health::warning,
      fmt::format("is {:.0f} s {} this machine", std::abs(ahead_s), ahead_s > 0 ? "ahead of" : "behind"),
      "on both: timedatectl set-ntp true");
}

Complaint of_certificate(const NodeReport& node) {
  constexpr const char* kRenew = "put a new one into the files of --certificate; no restart is needed";
  const double left_s = node.certificate_left_s.value_or(kRenewWithin_s);
  if (node.certificate_problem == "invalid_cluster_ca") {
    return complain(Health::wrong, "has a cluster authority that has expired or is not valid yet",
                    "correct its clock, or replace the authority as docs/security.md describes");
  }
  if (node.is_certificate_refused) {
    return complain(Health::wrong,
                    "cannot use what the files of --certificate hold now, and may not start again",
                    "its log says why; correct them before any restart");
  }
  if (left_s < 0) {
    return complain(Health::wrong, "shows one that has expired", kRenew);
  }
  if (node.certificate_problem == "invalid") {
    return complain(Health::wrong, "shows a certificate chain that clients reject",
                    "parleyd check-config on that machine says why");
  }
  if (node.certificate_problem == "missing_issuer") {
    return complain(Health::warning, "shows a certificate without its issuer, which most clients reject",
                    "give --certificate a file with the full chain, such as certbot's fullchain.pem");
  }
  if (!node.unproven_name.empty()) {
    return complain(Health::warning, "shows one that is not for " + node.unproven_name,
                    "correct --certificate or --advertise-http, unless a proxy is in front");
  }
  if (left_s < kRenewWithin_s) {
    return complain(Health::warning, fmt::format("shows one that expires in {:.1f} days", left_s / kOneDay_s),
                    kRenew);
  }
  if (node.takes_clear) {
    return complain(Health::warning, "speaks in clear with other machines",
                    node.certificate_left_s ? "once all have --tls, take --insecure away"
                                            : "parley cluster init-tls, then parleyd --tls");
  }
  return {};
}

Finding of_versions(const std::vector<NodeSeen>& nodes) {
  const auto is_older = [](const std::string& one, const std::string& other) {
    return ::strverscmp(one.c_str(), other.c_str()) < 0;
  };
  std::map<std::string, std::vector<std::uint32_t>, decltype(is_older)> by_version;
  for (const NodeSeen& node : nodes) {
    if (node.report) {
      by_version[node.report->version].push_back(node.id);
    }
  }
  std::vector<std::string> lines;
  for (const auto& [version, ids] : by_version) {
    lines.push_back(
        fmt::format("{} on node{} {}", version, ids.size() == 1 ? "" : "s", fmt::join(ids, ", ")));
  }
  const bool differ = lines.size() > 1;
  return {"versions", differ ? Health::warning : Health::ok, fmt::to_string(fmt::join(lines, "; ")),
          differ ? "upgrade the other nodes to " + by_version.rbegin()->first + ", one at a time" : ""};
}

// If the local node cannot write, it may itself be cut off. In that case the remedy does not suggest
// replacing the other node, which may well be running.
std::string cure_for_closed_ports(const NodeSeen& node, bool is_writable) {
  if (node.report || node.is_heard) {
    return "it runs: look at its addresses, at DNS and at the firewall";
  }
  if (!is_writable) {
    return "start it if it is stopped; if it has moved, put the current address of any member in this node's "
           "join setting";
  }
  return fmt::format(
      "start it; if its machine is gone: parley cluster replace {}, and a new one with that --id", node.id);
}

struct Examination {
  const char* subject;
  Complaint (*of)(const NodeReport&);
  const char* if_well;
};

constexpr Examination kExaminations[] = {
    {"nodes", of_troubles, "none tells of trouble"},
    {"disk", of_disk, "room and speed are enough"},
    {"files", of_files, "no node lacks any"},
    {"clock", of_clock, "within 5 s of this machine's"},
    {"certificates", of_certificate, "none expires within 14 days; nothing leaves a machine in clear"}};

}  // namespace

std::vector<Finding> diagnose(const std::vector<NodeSeen>& nodes, bool is_writable) {
  std::vector<Finding> findings = {of_majority(nodes, is_writable)};
  const auto or_well = [&findings](const char* subject, const char* what) {
    if (findings.back().subject != subject) {
      findings.push_back({subject, Health::ok, what, {}});
    }
  };
  for (const NodeSeen& node : nodes) {
    if (!node.closed_ports.empty()) {
      findings.push_back(
          {"ports", Health::wrong,
           fmt::format("node {} does not answer at {}", node.id, fmt::join(node.closed_ports, ", ")),
           cure_for_closed_ports(node, is_writable)});
    }
  }
  or_well("ports", "all answer from here");
  if (std::ranges::none_of(nodes, [](const NodeSeen& node) { return node.report.has_value(); })) {
    return findings;
  }
  for (const Examination& examination : kExaminations) {
    for (const NodeSeen& node : nodes) {
      if (const Complaint found = node.report ? examination.of(*node.report) : Complaint()) {
        findings.push_back({examination.subject, found->health,
                            fmt::format("node {} {}", node.id, found->what), found->cure});
      }
    }
    or_well(examination.subject, examination.if_well);
  }
  findings.push_back(of_versions(nodes));
  return findings;
}

Finding diagnose_newcomer(const std::string& trouble) {
  std::string what = "the node on this machine is not a member of a cluster yet";
  if (!what.ends_with(trouble)) {
    what += ": " + trouble;
  }
  return {"majority", Health::wrong, std::move(what),
          "start the other nodes; check that no running node has the same --id, and that --join or --cluster "
          "names "
          "the peer ports of running nodes; run doctor on a member to check the cluster itself"};
}

Finding diagnose_admins(bool has_admin) {
  if (has_admin) {
    return {"admins", Health::ok, "there is one at least", {}};
  }
  return {"admins", Health::warning, "no account is an admin",
          "parley admin make-admin NAME, with the --data of this command"};
}

}  // namespace parley::cli
