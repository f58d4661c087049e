// The health checks of the nodes' ports, and of the addresses that the nodes advertise. The checks are pure
// functions.
#pragma once

#include <string>
#include <vector>

#include "health/finding.h"
#include "health/node_report.h"

namespace parley::health {

// Returns at least one finding, and all of them have the subject "ports". `is_writable` says whether the
// local node accepts writes. `observing_machine` names the machine that probed the ports, such as "this
// machine".
[[nodiscard]] std::vector<Finding> diagnose_ports(const std::vector<NodeObservation>& nodes, bool is_writable,
                                                  bool is_ca_rotating, const std::string& observing_machine);

}  // namespace parley::health
