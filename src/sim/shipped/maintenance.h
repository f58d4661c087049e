// Planned maintenance on a healthy cluster: the operator wipes, stops, adds and removes nodes, and begins
// each step as soon as all members are in order. Among the nemesis's faults such a moment is rare, so this is
// where most changes of membership meet files.
#pragma once

#include "sim/shipped/file_checker.h"
#include "sim/shipped/operator.h"

namespace parley::sim {

// Returns after the last step has begun, or at the first violation.
void run_maintenance(ShippedCluster& cluster, Operator& the_operator, FileChecker& files, Rng rng);

}  // namespace parley::sim
