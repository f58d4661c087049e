// The health checks of the nodes. Pure functions turn observations of the nodes into findings, each with a
// suggested remedy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "health/finding.h"
#include "health/node_report.h"

namespace parley::health {

// The subject of the findings about old data that a node still keeps: data that was set aside, or blobs that
// may belong to another cluster. A node without such data has no finding with this subject.
inline constexpr const char* kCopiesSubject = "copies";

// Describes the node and the machine that made the observations. The texts of findings include these phrases.
// The defaults suit a command that runs on a node's machine.
struct Observer {
  std::string node = "the node on this machine";
  std::string machine = "this machine";
};

// Returns at least one finding for each subject that could be checked. kCopiesSubject appears only if a node
// keeps data that was set aside or that may belong to another cluster. `is_writable` says whether the local
// node accepts writes, and `is_ca_rotating` whether a CA rotation is in progress.
[[nodiscard]] std::vector<Finding> diagnose(const std::vector<NodeObservation>& nodes, bool is_writable,
                                            const Observer& observer = {}, bool is_ca_rotating = false);
// Returns the finding for a node that is not a member of any cluster yet. `trouble` is the explanation from
// the node's status.
[[nodiscard]] Finding diagnose_non_member(const std::string& trouble);
// Returns a finding if the local node, `self`, was removed from its cluster without noticing. That finding
// should replace all others, because such a node's list of members and their addresses is out of date.
[[nodiscard]] std::optional<Finding> diagnose_removal(const std::vector<NodeObservation>& nodes,
                                                      std::uint32_t self);
// Returns the finding on whether any account is an admin. Call it only for a cluster that has at least one
// account.
[[nodiscard]] Finding diagnose_admins(bool has_admin);

}  // namespace parley::health
