#include "operations/public_certificate/node_survey.h"

#include <algorithm>

namespace parley::operations::public_certificate {
namespace {

base::Result<std::string> ask_for_report(ClusterAccess& cluster, base::NodeId node,
                                         const std::string& domain) {
  return cluster.ask(node, secret_name(domain), "", std::chrono::seconds(2));
}

// Returns true if the response shows that the node does not use ACME for this domain. Such a node has no
// handler for the domain's direct requests.
bool lacks_handler(const base::Result<std::string>& response) {
  return !response && response.error().code == base::Code::unimplemented;
}

}  // namespace

bool NodeSurvey::have_installed(base::Position version) const {
  return !is_healthy_node_silent && std::ranges::all_of(reports, [version](const auto& entry) {
    return entry.second.installed_version >= version.value();
  });
}

bool NodeSurvey::all_answer_http() const {
  return !reports.empty() &&
         std::ranges::all_of(reports, [](const auto& entry) { return entry.second.answers_http; });
}

bool NodeSurvey::all_use(const std::string& directory_url) const {
  return std::ranges::all_of(reports,
                             [&](const auto& entry) { return entry.second.directory_url == directory_url; });
}

NodeSurvey survey_nodes(ClusterAccess& cluster, const std::string& domain, const std::stop_token& stop) {
  NodeSurvey survey;
  for (const node::MemberStatus& member : cluster.status().nodes) {
    if (stop.stop_requested()) {
      break;
    }
    const auto response = ask_for_report(cluster, member.id, domain);
    if (auto report = response ? parse_node_report(*response) : std::nullopt) {
      survey.reports.emplace(member.id, *std::move(report));
    } else if (lacks_handler(response)) {
      survey.not_configured.push_back(member.id);
    } else {
      survey.silent.push_back(member.id);
      survey.is_healthy_node_silent = survey.is_healthy_node_silent || member.healthy;
    }
  }
  return survey;
}

bool is_responsible(ClusterAccess& cluster, const std::string& domain, const std::stop_token& stop) {
  const node::NodeStatus status = cluster.status();
  if (status.is_leader) {
    return true;
  }
  if (status.leader.is_none() || !lacks_handler(ask_for_report(cluster, status.leader, domain))) {
    return false;
  }
  const NodeSurvey survey = survey_nodes(cluster, domain, stop);
  return !survey.reports.empty() && survey.reports.begin()->first == status.self;
}

}  // namespace parley::operations::public_certificate
