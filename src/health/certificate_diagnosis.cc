#include "health/certificate_diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "health/list_nodes.h"

namespace parley::health {
namespace {

constexpr const char* kCertificates = "certificates";
constexpr double kOneDay_s = 86'400;
constexpr double kRenewWithin_s = 14 * kOneDay_s;

Finding certificate_finding(Health health, std::string description, std::string remedy,
                            std::string command = {}) {
  return {kCertificates, health, std::move(description), std::move(remedy), std::move(command)};
}

// A node of another cluster is left out of all comparisons, because its CA is rightly a different one.
bool is_tls_member(const NodeObservation& node) {
  return node.report && node.report->certificate_left_s && !node.report->is_in_other_cluster;
}

// The report does not say whether the certificate is from the operator's files or from the cluster's CA, so
// the remedy covers both.
std::string remedy_for_uncovered_name(const NodeReport& node) {
  if (node.uses_acme) {
    return "wait for the public certificate; if it does not arrive, the acme finding says why";
  }
  return "if that name is wrong, correct --advertise-http; otherwise supply a certificate for it with --acme "
         "or --certificate, because the cluster's CA certifies only the domains for which it was created; "
         "ignore this if a proxy in front of the node serves that name";
}

// Returns the most urgent problem of a node's certificate. The description is worded to follow "node N".
std::optional<Finding> check_certificate(const NodeReport& node) {
  constexpr const char* kRenew =
      "replace the --certificate files with a new certificate; no restart is needed";
  // Do not warn here about the expiry of a certificate from ACME, because its whole lifetime may be shorter
  // than kRenewWithin_s. diagnose_tasks() checks that certificate instead.
  const double left_s = node.uses_acme ? kRenewWithin_s : node.certificate_left_s.value_or(kRenewWithin_s);
  if (node.certificate_problem == "invalid_cluster_ca") {
    return certificate_finding(
        Health::wrong, "has a cluster CA that has expired or is not valid yet",
        "a CA is valid for 20 years, so its clock is probably wrong; correct the clock");
  }
  if (node.is_certificate_refused) {
    return certificate_finding(
        Health::wrong, "cannot use the current --certificate files, and may fail to restart",
        "see its log for the reason, and fix the files before you restart it", kShowLogCommand);
  }
  if (left_s < 0) {
    return certificate_finding(Health::wrong, "has an expired certificate", kRenew);
  }
  if (node.certificate_problem == "invalid") {
    return certificate_finding(Health::wrong, "has a certificate chain that clients reject",
                               "run parleyd check-config on that machine to see why");
  }
  if (node.certificate_problem == "missing_issuer") {
    return certificate_finding(
        Health::warning, "has a certificate without its issuer, which most clients reject",
        "give --certificate a file with the full chain, such as certbot's fullchain.pem");
  }
  if (!node.uncovered_host_name.empty()) {
    return certificate_finding(Health::warning,
                               "has a certificate that is not valid for " + node.uncovered_host_name,
                               remedy_for_uncovered_name(node));
  }
  if (left_s < kRenewWithin_s) {
    return certificate_finding(
        Health::warning, fmt::format("has a certificate that expires in {:.1f} days", left_s / kOneDay_s),
        kRenew);
  }
  return std::nullopt;
}

// Returns a finding if the nodes present different CAs. Nodes with --insecure still reach each other without
// TLS, so nothing else shows this mistake until --insecure is removed and the chat stops.
std::optional<Finding> compare_cas(const std::vector<NodeObservation>& nodes) {
  std::map<std::string, std::vector<std::uint32_t>> ids_by_ca;
  for (const NodeObservation& node : nodes) {
    if (is_tls_member(node) && !node.report->ca_fingerprint_hex.empty()) {
      ids_by_ca[node.report->ca_fingerprint_hex].push_back(node.id);
    }
  }
  if (ids_by_ca.size() < 2) {
    return std::nullopt;
  }
  std::vector<std::string> groups;
  groups.reserve(ids_by_ca.size());
  for (const auto& [fingerprint, ids] : ids_by_ca) {
    groups.push_back(fmt::format("{} (SHA-256 {:.8}...)", list_nodes(ids), fingerprint));
  }
  std::ranges::sort(groups);
  return certificate_finding(
      Health::warning,
      fmt::format("the nodes have different CAs, so they cannot connect to each other with TLS: {}",
                  fmt::join(groups, "; ")),
      "choose the CA to keep: the newest one if you have rotated the CA, and otherwise the one that you "
      "created first; on each machine with another CA, move all files out of the TLS folder, fetch the "
      "chosen CA with parley cluster code and parley cluster join-tls, and restart the node");
}

// Returns the next step in turning on TLS, for a node that accepts unencrypted connections. The step depends
// on the other nodes, because the whole cluster must share one CA.
std::string remedy_for_plaintext(const NodeObservation& node, const std::vector<NodeObservation>& nodes) {
  if (node.report->certificate_left_s) {
    return "once all nodes use --tls with the same CA, switch all clients and bots to TLS; then put https:// "
           "into --advertise-http, remove --insecure, and restart one node at a time";
  }
  const auto with_ca = std::ranges::find_if(nodes, is_tls_member);
  if (with_ca == nodes.end()) {
    return "run parley cluster init-tls DIR --domain DOMAIN on one machine only, because all nodes must "
           "share one CA, and restart that node with --tls DIR and --insecure; then follow \"Turn on TLS in "
           "a running cluster\" on the manual's page \"Manage certificates\"";
  }
  return fmt::format(
      "node {0} already has the cluster's CA, so do not create another; run parley cluster code DIR on node "
      "{0}'s machine, follow its instructions to run parley cluster join-tls on node {1}'s machine, and "
      "restart node {1} with --tls and --insecure",
      with_ca->id, node.id);
}

}  // namespace

std::vector<Finding> diagnose_certificates(const std::vector<NodeObservation>& nodes, bool is_ca_rotating) {
  std::vector<Finding> findings;
  if (auto different = is_ca_rotating ? std::nullopt : compare_cas(nodes)) {
    findings.push_back(*std::move(different));
  }
  for (const NodeObservation& node : nodes) {
    if (!node.report) {
      continue;
    }
    auto found = check_certificate(*node.report);
    if (!found && node.report->accepts_plaintext) {
      found = certificate_finding(Health::warning, "accepts unencrypted connections from other machines",
                                  remedy_for_plaintext(node, nodes));
    }
    if (found) {
      found->description.insert(0, fmt::format("node {} ", node.id));
      findings.push_back(*std::move(found));
    }
  }
  if (findings.empty()) {
    findings.push_back(certificate_finding(
        Health::ok, "none expires within 14 days; no unencrypted traffic leaves a machine", {}));
  }
  return findings;
}

}  // namespace parley::health
