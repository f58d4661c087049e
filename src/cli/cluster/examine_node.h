// Probes one member of the cluster for `cluster doctor`, from the machine on which the command runs.
#pragma once

#include "health/node_report.h"
#include "parley/v1/api.pb.h"
#include "tls/blocking_connection.h"

namespace parley::cli {

// Probes the client, peer and web addresses of `node`, reads its /metrics and /readyz, and checks whether the
// client or web address leads to a machine outside the cluster. `status` is the local node's view of the
// cluster. Blocks until `deadline` at the latest. Several threads may examine nodes at the same time.
[[nodiscard]] health::NodeObservation examine_node(const v1::Node& node, const v1::GetStatusResponse& status,
                                                   tls::BlockingConnection::Time deadline);

}  // namespace parley::cli
