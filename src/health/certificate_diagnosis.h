// The health checks of the nodes' certificates, of their CAs and of unencrypted traffic. The checks are pure
// functions.
#pragma once

#include <vector>

#include "health/finding.h"
#include "health/node_report.h"

namespace parley::health {

// Returns at least one finding, and all of them have the subject "certificates". If `is_ca_rotating` is true,
// the nodes' CAs are not compared, because the nodes do not switch to the new CA at the same moment.
[[nodiscard]] std::vector<Finding> diagnose_certificates(const std::vector<NodeObservation>& nodes,
                                                         bool is_ca_rotating);

}  // namespace parley::health
