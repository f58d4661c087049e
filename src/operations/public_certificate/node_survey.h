// NodeSurvey asks every member which version of the State it has installed. A node installs the newest
// version that it has before it responds, so a survey also spreads a change without delay.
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
  std::vector<base::NodeId> silent;          // These members did not respond.
  bool is_healthy_node_silent = false;       // True if a silent member still takes part in consensus.

  // Returns true if all live members that use ACME for this domain have installed at least `version`.
  [[nodiscard]] bool have_installed(base::Position version) const;
  [[nodiscard]] bool all_answer_http() const;
  [[nodiscard]] bool all_use(const std::string& directory_url) const;
};

[[nodiscard]] NodeSurvey survey_nodes(ClusterAccess& cluster, const std::string& domain,
                                      const std::stop_token& stop);

// Returns true if this node should advance the domain's State. That is the leader's job. If the leader does
// not use ACME for this domain, it is the job of the live node with the lowest id that does.
[[nodiscard]] bool is_responsible(ClusterAccess& cluster, const std::string& domain,
                                  const std::stop_token& stop);

}  // namespace parley::operations::public_certificate
