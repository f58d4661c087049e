// The checks of `parley cluster doctor`. Pure functions turn observations of the nodes into findings, each
// with a suggested remedy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace parley::cli {

// What a node reports about itself at /metrics and /readyz. An optional field is empty if the node does not
// export the corresponding metric, for example because it runs an older release.
struct NodeReport {
  std::string version;
  std::vector<std::string> problems;  // The reasons that /readyz lists.
  bool is_writable = true;
  bool is_in_other_cluster = false;  // The node belongs to another cluster than the local node.
  bool is_disk_full = false;
  std::optional<double> free_bytes;
  double missing_chunks = 0;
  bool is_file_disk_full = false;
  std::optional<double> mean_sync_s;  // The mean duration of a log write, including its sync.
  // The smallest offset from this machine's clock that fits the measurement. Negative if the node's clock is
  // behind.
  std::optional<double> clock_ahead_s;
  std::optional<double> certificate_left_s;  // Time until expiry. Empty if the node has no certificate.
  bool is_certificate_refused = false;       // The node cannot use the certificate that is now in its files.
  std::string uncovered_host_name;           // The web app's host name, if the certificate does not cover it.
  std::string certificate_problem;           // The label of the metric parley_certificate_problem.
  bool accepts_plaintext = false;            // The node accepts connections without TLS from other machines.
};

// What the doctor found out about one node.
struct NodeObservation {
  std::uint32_t id = 0;
  bool is_voter = true;
  std::vector<std::string> closed_ports;  // For example "--peer 192.0.2.1:7701".
  bool is_in_contact = false;             // The local node is in contact with this node.
  std::optional<NodeReport> report;       // Empty if the node did not respond.
};

enum class Health : std::uint8_t { ok, warning, wrong };

struct Finding {
  // One of majority, ports, nodes, disk, files, clock, certificates, versions and admins.
  std::string subject;
  Health health = Health::ok;
  std::string description;
  std::string remedy;
};

// Returns at least one finding for each subject that could be checked. `is_writable` says whether the local
// node accepts writes.
[[nodiscard]] std::vector<Finding> diagnose(const std::vector<NodeObservation>& nodes, bool is_writable);
// Returns the finding for a node that is not a member of any cluster yet. `trouble` is the reason that its
// status gives.
[[nodiscard]] Finding diagnose_non_member(const std::string& trouble);
// Call only for a cluster that has at least one account.
[[nodiscard]] Finding diagnose_admins(bool has_admin);

}  // namespace parley::cli
