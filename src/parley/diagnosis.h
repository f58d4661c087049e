// What is wrong with a cluster and what to do, from what was seen of its nodes. Pure. Owned by: nobody. Any
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace parley::cli {

// What a node has said of itself. Nothing: its release does not tell.
struct NodeReport {
  std::string version;
  std::vector<std::string> troubles;
  bool is_writable = true;
  bool is_foreign = false;  // of another cluster than the node on this machine
  bool is_disk_full = false;
  std::optional<double> free_bytes;
  double lacking_chunks = 0;
  bool is_file_disk_full = false;
  std::optional<double> sync_s;              // the mean
  std::optional<double> clock_ahead_s;       // of this machine's, at the least
  std::optional<double> certificate_left_s;  // nothing: it has none
  bool is_certificate_refused = false;       // the one in its files
  std::string unproven_name;                 // of its page, which its certificate lacks
  std::string certificate_problem;           // the label of parley_certificate_problem
  bool takes_clear = false;                  // from other machines
};

struct NodeSeen {
  std::uint32_t id = 0;
  bool is_voter = true;
  std::vector<std::string> closed_ports;  // "--peer 192.0.2.1:7701"
  bool is_heard = false;                  // by the node on this machine
  std::optional<NodeReport> report;       // nothing: it does not answer
};

enum class Health : std::uint8_t { ok, warning, wrong };

struct Finding {
  std::string subject;  // majority, ports, nodes, disk, files, clock, certificates, versions, admins
  Health health = Health::ok;
  std::string what;
  std::string cure;
};

// At least one for each subject that could be looked at. `is_writable`: as the node on this machine says.
[[nodiscard]] std::vector<Finding> diagnose(const std::vector<NodeSeen>& nodes, bool is_writable);
// For a node that is not a member of any cluster yet. `trouble` is the reason that its status gives.
[[nodiscard]] Finding diagnose_newcomer(const std::string& trouble);
// Of a chat that has accounts.
[[nodiscard]] Finding diagnose_admins(bool has_admin);

}  // namespace parley::cli
