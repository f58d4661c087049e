// Probes the members of the cluster for `cluster doctor`, from the machine on which the command runs.
#pragma once

#include <vector>

#include "health/node_report.h"
#include "parley/v1/api.pb.h"
#include "tls/blocking_connection.h"

namespace parley::cli {

// Returns one observation for each member in `status`, which is the local node's view of the cluster. For
// each member, this function probes the client, peer and web addresses, reads /metrics and /readyz, and
// checks whether the client or web address leads to a machine outside the cluster. The members are probed in
// parallel. Blocks until `deadline` at the latest.
[[nodiscard]] std::vector<health::NodeObservation> examine_nodes(const v1::GetStatusResponse& status,
                                                                 tls::BlockingConnection::Time deadline);

}  // namespace parley::cli
