// NodeReports answers the peers' requests for this node's health report, and collects the reports of all
// members. Thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "health/node_report.h"
#include "operations/cluster/cluster_access.h"

namespace parley::tls {
class CertificateManager;
}

namespace parley::operations {

// The facts about this node that its health report needs and that NodeStatus does not contain.
struct LocalNode {
  std::string version;
  std::string data_folder;
  std::shared_ptr<const tls::CertificateManager> certificate_manager;  // Null if the node runs without TLS.
  bool accepts_plaintext = false;
  bool is_loopback_only = false;  // The client, peer and HTTP ports all listen on loopback.
  bool uses_acme = false;
};

class NodeReports {
 public:
  // Registers the handler that answers the peers' requests for this node's report. ClusterAccess requires all
  // handlers to be set before the background tasks start, so construct this object before then.
  NodeReports(ClusterAccess& cluster, LocalNode local);
  NodeReports(const NodeReports&) = delete;
  NodeReports& operator=(const NodeReports&) = delete;

  // Asks all members in `status` at once, and returns their reports in order of id. Blocks for up to about 2
  // seconds. A member of an older release cannot be asked, so its /metrics and /readyz are read instead.
  //
  // A member that is running but has lost its data has no peer connection, so it does not answer. To
  // recognize such members, this method also reads the /metrics and /readyz of each member that does not
  // answer. It does so only if `status.writable` is false, for example because the cluster has no leader.
  //
  // A member's /metrics and /readyz are never read if NodeAddresses::hides_client_port() is true.
  [[nodiscard]] std::vector<health::NodeObservation> collect(const node::NodeStatus& status) const;

 private:
  [[nodiscard]] std::string encode_own_report() const;
  [[nodiscard]] health::NodeObservation observe(const node::MemberStatus& member,
                                                const node::NodeStatus& status) const;

  ClusterAccess& cluster_;
  const LocalNode local_;
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
};

}  // namespace parley::operations
