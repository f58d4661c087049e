// A survey asks every member which version of the domain's ACME record (State, in state.h) it has installed
// in its certificate manager, and NodeSurvey holds the responses. A node installs the newest version that it
// has before it responds, so a survey also spreads a new certificate or challenge without delay.
#pragma once

#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "operations/cluster/cluster_access.h"
#include "operations/public_certificate/state.h"

namespace parley::operations::public_certificate {

struct NodeSurvey {
  std::map<base::NodeId, NodeReport> reports;
  std::vector<base::NodeId> not_configured;  // These members do not use ACME for this domain.
  std::vector<base::NodeId> silent;          // These members did not respond, or failed to make a report.
  bool is_healthy_node_silent = false;       // True if a silent member is still in contact with this node.

  // Returns true if every responding member that uses ACME for this domain has installed the certificate and
  // challenge from `version` of the State record, or from a later version. Returns false if
  // `is_healthy_node_silent` is set, because the silent member may not have installed them.
  [[nodiscard]] bool have_installed(base::Position version) const;
  [[nodiscard]] bool all_answer_http() const;
  [[nodiscard]] bool all_use(const std::string& directory_url) const;
};

[[nodiscard]] NodeSurvey survey_nodes(ClusterAccess& cluster, const std::string& domain,
                                      const std::stop_token& stop);

// Returns true if this node is the one that should obtain and renew the certificate for `domain`. That is the
// leader's job. If the leader does not use ACME for this domain, the job goes to one of the live nodes that
// use ACME for it: the node with the lowest id.
[[nodiscard]] bool is_responsible(ClusterAccess& cluster, const std::string& domain,
                                  const std::stop_token& stop);

}  // namespace parley::operations::public_certificate
